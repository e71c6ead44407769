package intake

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/internal/requests/lists"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// cluster has queued transfers, one of which has the id "known".
type cluster struct{ queued, counts, refusals int }

func (c *cluster) Summary(context.Context) (lists.Summary, error) {
	c.counts++
	return lists.Summary{Transfers: map[string]int{transfer.PhaseQueued.Status(): c.queued}}, nil
}

func (*cluster) Get(_ context.Context, id string) (*record.View, error) {
	if id != "known" {
		return nil, record.NotFound(id)
	}
	return &record.View{}, nil
}

func (c *cluster) QuotaExceeded(string) { c.refusals++ }

func TestQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{queued: 1}
		q := &Quota{Namespaces: namespace.Fixed{{Name: namespace.Default, MaxQueued: 3}}, Counts: c, Transfers: c, Meter: c}
		create := func(id string) error {
			done, err := q.reserve(t.Context(), id)
			if err != nil {
				return err
			}
			if id != "known" {
				c.queued++
			}
			done()
			return nil
		}

		for _, id := range []string{"a", "b"} {
			if err := create(id); err != nil || c.counts != 1 {
				t.Fatalf("below the limit: %v after %d counts", err, c.counts)
			}
		}
		if err := create("c"); !errcode.Has(err, errcode.Quota) || c.refusals != 1 {
			t.Errorf("at the limit: %v, %d refusals", err, c.refusals)
		}
		if err := create("known"); err != nil {
			t.Errorf("a repeated call: %v", err)
		}

		c.queued = 0
		if err := create("c"); err != nil {
			t.Errorf("refused because of an old count: %v", err)
		}

		c.queued = 3
		time.Sleep(recountAfter)
		if err := create("d"); !errcode.Has(err, errcode.Quota) {
			t.Errorf("after other nodes have filled the queue: %v", err)
		}
	})
}
