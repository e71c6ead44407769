package systemtest

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestPurgeInEachPhase deletes a transfer in each phase. An ended transfer is removed with all its
// data, and its id becomes free. In other phases the deletion is rejected.
func TestPurgeInEachPhase(t *testing.T) {
	t.Parallel()
	for phase := range Phases {
		t.Run(string(phase), func(t *testing.T) {
			InPhase(t, phase, func(b *Bubble, sys *actors.System) {
				_, err := sys.Command(b.Context(), "a", transfer.Purge{}, "")
				if !phase.Terminal() {
					b.Code(err, errcode.State)
					b.Want(sys, "a", phase)
					return
				}
				if err != nil {
					b.Fatal(err)
				}
				b.Gone(sys, "a")
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.IfExists = request.IfExistsOverwrite }), true)
				b.Completed(sys, "a")
			})
		})
	}
}

// TestRequestsMeetDeletion sends requests for transfers without a pause while they are deleted. A
// node without a cluster repeats no request, so each must find the transfer, or find its id free.
func TestRequestsMeetDeletion(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		for i := range 40 {
			id := fmt.Sprint("t", i)
			b.Create(sys, b.Spec(id), false)
			b.Command(sys, id, transfer.Cancel{})
			var requests sync.WaitGroup
			requests.Go(func() {
				for {
					_, err := sys.Command(b.Context(), id, transfer.Acknowledge{}, "")
					if err != nil && !errcode.Has(err, errcode.NotFound) {
						b.Errorf("acknowledge %s: %v", id, err)
					}
					if err != nil {
						return
					}
				}
			})
			b.Command(sys, id, transfer.Purge{})
			requests.Wait()

			b.Create(sys, b.Spec(id), false)
			b.Command(sys, id, transfer.Cancel{})
			requests.Go(func() {
				for {
					_, created, err := sys.Create(b.Context(), b.Spec(id), false)
					if err != nil {
						b.Errorf("create %s: %v", id, err)
					}
					if err != nil || created {
						return
					}
				}
			})
			b.Command(sys, id, transfer.Purge{})
			requests.Wait()
			b.Want(sys, id, transfer.PhaseIdle)
		}
	})
}

// failing creates a failed transfer "a" with stored parts.
func (b *Bubble) failing(sys *actors.System) {
	b.Helper()
	b.Source.Script = func(n int, _ backend.Request) actorstest.Answer {
		if n > 1 {
			return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404, Message: "gone"}}
		}
		return actorstest.Answer{Cut: 3 * PartSize}
	}
	b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
	view := b.Await(sys, "a")
	if view.State.Phase != transfer.PhaseFailed || view.State.Gen.Ledger.Count() == 0 {
		b.Fatalf("it is %s with %d parts", view.State.Phase, view.State.Gen.Ledger.Count())
	}
}

// TestPurgeRemovesKeptParts deletes a failed transfer while nothing can be removed, kills the node,
// and lets the next node finish the deletion.
func TestPurgeRemovesKeptParts(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		var away atomic.Bool
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Op == storagetest.OpAbort {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.failing(sys)
		away.Store(true)
		go func() { _, _ = sys.Command(b.Context(), "a", transfer.Purge{}, "") }()
		Settle(time.Second)
		b.Want(sys, "a", transfer.PhaseFailed)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.Code(err, errcode.State)
		sys.Abandon()
		Settle(time.Second)
		away.Store(false)
		sys = b.Node()
		Settle(time.Minute)
		b.Gone(sys, "a")
	})
}

// TestRetention checks that ended transfers are kept for the retention period, even across a
// restart, and that unfinished transfers are not deleted.
func TestRetention(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Config = func(c *actors.Config) {
			RareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.Node()
		b.Create(sys, b.Spec("idle"), false)
		b.Create(sys, b.Spec("a"), true)
		b.Create(sys, b.Spec("b"), true)
		b.Completed(sys, "a")
		b.Command(sys, "b", transfer.Cancel{})
		Settle(50 * time.Minute)
		b.Want(sys, "a", transfer.PhaseCompleted)
		sys.Abandon()
		sys = b.Node()
		Settle(5 * time.Minute)
		b.Want(sys, "a", transfer.PhaseCompleted)
		Settle(10 * time.Minute)
		for _, id := range []string{"a", "b"} {
			_, err := sys.Get(b.Context(), id)
			b.Code(err, errcode.NotFound)
		}
		b.CheckResult("a")
		Settle(24 * time.Hour)
		b.Want(sys, "idle", transfer.PhaseIdle)
		if n := TransferActors(sys); n > 0 {
			b.Errorf("%d actors are left", n)
		}
	})
}

// TestRetentionOfMany ends more transfers simultaneously than one sweep can delete.
func TestRetentionOfMany(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Config = func(c *actors.Config) {
			RareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.Node()
		ids := []string{}
		for n := 0; len(ids) < 40; n++ {
			if id := fmt.Sprint("t", n); record.ShardOf(id) == 7 {
				ids = append(ids, id)
			}
		}
		for _, id := range ids {
			b.Create(sys, b.Spec(id), false)
			b.Command(sys, id, transfer.Cancel{})
		}
		Settle(2 * time.Hour)
		page, err := sys.List(b.Context(), actors.Query{Limit: 100})
		if err != nil || len(page.Transfers) > 0 {
			b.Errorf("%d transfers are left, %v", len(page.Transfers), err)
		}
	})
}

// TestStopDeletesExpired stops an on-demand node before a shard sweeps. Expired transfers are
// deleted, including the parts of a failed transfer. A record that has the version of a result is
// kept.
func TestStopDeletesExpired(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		b.Config = func(c *actors.Config) {
			RareRenewals(c)
			c.Retention = time.Hour
			c.Brief = true
			c.OnDemand = true
		}
		stored := func(id string) bool {
			_, err := b.Records.Get(b.Context(), record.TransferKey(id))
			return err == nil
		}
		stop := func(sys *actors.System) {
			synctest.Wait()
			if err := sys.Stop(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
		sys := b.Node()
		b.failing(sys)
		summarized := idsOnPage(maxUnsummarized)
		b.completeAll(sys, summarized)
		b.Create(sys, b.Spec("member", func(s *request.Spec) { s.Group = "g" }), false)
		b.Command(sys, "member", transfer.Cancel{})
		b.Source.Script = nil
		for _, id := range []string{"replaced", "compared"} {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.IfExists = request.IfExistsOverwrite }), true)
			b.Completed(sys, id)
		}
		b.Objects.Publish("/results/replaced", []byte("other"))
		Settle(50 * time.Minute)
		b.Create(sys, b.Spec("recent"), false)
		b.Command(sys, "recent", transfer.Cancel{})
		Settle(time.Second)
		stop(sys)
		for _, id := range []string{"a", summarized[0], "member", "replaced", "compared", "recent"} {
			if !stored(id) {
				b.Fatalf("%s is gone too early", id)
			}
		}
		Settle(30 * time.Minute)
		stop(b.Node())
		for id, want := range map[string]bool{"a": false, summarized[0]: false, "member": false, "replaced": false, "compared": true, "recent": true} {
			if stored(id) != want {
				b.Errorf("the record of %s is there: %v", id, !want)
			}
		}
		if left := b.Objects.Uploads(); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

// TestAcknowledge acknowledges an end once, and lists the unacknowledged transfers.
func TestAcknowledge(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		b.Create(sys, b.Spec("b"), true)
		b.Completed(sys, "a")
		first := b.Command(sys, "a", transfer.Acknowledge{})
		Settle(time.Hour)
		again := b.Command(sys, "a", transfer.Acknowledge{})
		if first.State.Acknowledged.IsZero() || again.ETag != first.ETag {
			b.Errorf("acknowledged at %v, then %s after %s", first.State.Acknowledged, again.ETag, first.ETag)
		}
		page, err := sys.List(b.Context(), actors.Query{Limit: 10, Unacknowledged: true})
		if err != nil || len(page.Transfers) != 1 || page.Transfers[0].State.Spec.ID != "b" {
			b.Errorf("%d are not acknowledged, %v", len(page.Transfers), err)
		}
	})
}
