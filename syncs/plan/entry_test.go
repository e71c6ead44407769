package plan_test

import (
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/content"
)

func TestCountsSourceWithUnknownSize(t *testing.T) {
	e := plan.Entry{Action: plan.Copy, Source: &content.Version{Size: -1}}
	e.Succeed(plan.New, &plan.Synced{Source: *e.Source, Destination: content.Version{Size: 5000}})
	var c plan.Counts
	c.Count(&e, 1)
	if got := c.Done[plan.New].Bytes; got != 5000 {
		t.Errorf("%d bytes are counted", got)
	}
}
