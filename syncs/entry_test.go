package syncs_test

import (
	"testing"

	"godwit/syncs"
	"godwit/transfer/content"
)

func TestCopyOfASourceWithoutASizeIsCounted(t *testing.T) {
	e := syncs.Entry{Action: syncs.Copy, Source: &content.Version{Size: -1}}
	e.Succeed(syncs.New, &syncs.Synced{Source: *e.Source, Destination: content.Version{Size: 5000}})
	var c syncs.Counts
	c.Count(&e, 1)
	if got := c.Done[syncs.New].Bytes; got != 5000 {
		t.Errorf("%d bytes are counted", got)
	}
}
