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
	for phase := range phases {
		t.Run(string(phase), func(t *testing.T) {
			inPhase(t, phase, func(b *bubble, sys *actors.System) {
				_, err := sys.Command(b.Context(), "a", transfer.Purge{}, "")
				if !phase.Terminal() {
					b.code(err, errcode.State)
					b.want(sys, "a", phase)
					return
				}
				if err != nil {
					b.Fatal(err)
				}
				b.gone(sys, "a")
				b.create(sys, b.spec("a", func(s *request.Spec) { s.IfExists = request.IfExistsOverwrite }), true)
				b.completed(sys, "a")
			})
		})
	}
}

// TestRequestsMeetDeletion sends requests for transfers without a pause while they are deleted. A
// node without a cluster repeats no request, so each must find the transfer, or find its id free.
func TestRequestsMeetDeletion(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		for i := range 40 {
			id := fmt.Sprint("t", i)
			b.create(sys, b.spec(id), false)
			b.command(sys, id, transfer.Cancel{})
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
			b.command(sys, id, transfer.Purge{})
			requests.Wait()

			b.create(sys, b.spec(id), false)
			b.command(sys, id, transfer.Cancel{})
			requests.Go(func() {
				for {
					_, created, err := sys.Create(b.Context(), b.spec(id), false)
					if err != nil {
						b.Errorf("create %s: %v", id, err)
					}
					if err != nil || created {
						return
					}
				}
			})
			b.command(sys, id, transfer.Purge{})
			requests.Wait()
			b.want(sys, id, transfer.PhaseIdle)
		}
	})
}

// gone fails the test unless nothing is left of a transfer but its result.
func (b *bubble) gone(sys *actors.System, id string) {
	b.Helper()
	_, err := sys.Get(b.Context(), id)
	b.code(err, errcode.NotFound)
	if _, err := b.records.Get(b.Context(), record.TransferKey(id)); err == nil {
		b.Errorf("the record of %s is left", id)
	}
	if left := b.objects.Uploads(); len(left) > 0 {
		b.Errorf("left behind: %v", left)
	}
	page, err := sys.List(b.Context(), actors.Query{Limit: 10})
	if err != nil || len(page.Transfers) > 0 {
		b.Errorf("listed: %d transfers, %v", len(page.Transfers), err)
	}
}

// failing creates a failed transfer "a" with stored parts.
func (b *bubble) failing(sys *actors.System) {
	b.Helper()
	b.source.Script = func(n int, _ backend.Request) actorstest.Answer {
		if n > 1 {
			return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404, Message: "gone"}}
		}
		return actorstest.Answer{Cut: 3 * partSize}
	}
	b.create(sys, b.spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
	snap := b.await(sys, "a")
	if snap.State.Phase != transfer.PhaseFailed || snap.State.Gen.Ledger.Count() == 0 {
		b.Fatalf("it is %s with %d parts", snap.State.Phase, snap.State.Gen.Ledger.Count())
	}
}

// TestPurgeRemovesKeptParts deletes a failed transfer while nothing can be removed, kills the node,
// and lets the next node finish the deletion.
func TestPurgeRemovesKeptParts(t *testing.T) {
	t.Parallel()
	inBubble(t, 8, func(b *bubble) {
		var away atomic.Bool
		b.hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Op == storagetest.OpAbort {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		sys := b.node()
		b.failing(sys)
		away.Store(true)
		go func() { _, _ = sys.Command(b.Context(), "a", transfer.Purge{}, "") }()
		settle(time.Second)
		b.want(sys, "a", transfer.PhaseFailed)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.code(err, errcode.State)
		sys.Abandon()
		settle(time.Second)
		away.Store(false)
		sys = b.node()
		settle(time.Minute)
		b.gone(sys, "a")
	})
}

// TestRetention checks that ended transfers are kept for the retention period, even across a
// restart, and that unfinished transfers are not deleted.
func TestRetention(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.config = func(c *actors.Config) {
			rareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.node()
		b.create(sys, b.spec("idle"), false)
		b.create(sys, b.spec("a"), true)
		b.create(sys, b.spec("b"), true)
		b.completed(sys, "a")
		b.command(sys, "b", transfer.Cancel{})
		settle(50 * time.Minute)
		b.want(sys, "a", transfer.PhaseCompleted)
		sys.Abandon()
		sys = b.node()
		settle(5 * time.Minute)
		b.want(sys, "a", transfer.PhaseCompleted)
		settle(10 * time.Minute)
		for _, id := range []string{"a", "b"} {
			_, err := sys.Get(b.Context(), id)
			b.code(err, errcode.NotFound)
		}
		b.checkResult("a")
		settle(24 * time.Hour)
		b.want(sys, "idle", transfer.PhaseIdle)
		if n := transferActors(sys); n > 0 {
			b.Errorf("%d actors are left", n)
		}
	})
}

// TestRetentionOfMany ends more transfers simultaneously than one sweep can delete.
func TestRetentionOfMany(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.config = func(c *actors.Config) {
			rareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.node()
		ids := []string{}
		for n := 0; len(ids) < 40; n++ {
			if id := fmt.Sprint("t", n); record.ShardOf(id) == 7 {
				ids = append(ids, id)
			}
		}
		for _, id := range ids {
			b.create(sys, b.spec(id), false)
			b.command(sys, id, transfer.Cancel{})
		}
		settle(2 * time.Hour)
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
	inBubble(t, 8, func(b *bubble) {
		b.config = func(c *actors.Config) {
			rareRenewals(c)
			c.Retention = time.Hour
			c.Brief = true
			c.OnDemand = true
		}
		stored := func(id string) bool {
			_, err := b.records.Get(b.Context(), record.TransferKey(id))
			return err == nil
		}
		stop := func(sys *actors.System) {
			synctest.Wait()
			if err := sys.Stop(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
		sys := b.node()
		b.failing(sys)
		summarized := idsOnPage(maxUnsummarized)
		b.completeAll(sys, summarized)
		b.create(sys, b.spec("member", func(s *request.Spec) { s.Group = "g" }), false)
		b.command(sys, "member", transfer.Cancel{})
		b.source.Script = nil
		for _, id := range []string{"replaced", "compared"} {
			b.create(sys, b.spec(id, func(s *request.Spec) { s.IfExists = request.IfExistsOverwrite }), true)
			b.completed(sys, id)
		}
		b.objects.Publish("/results/replaced", []byte("other"))
		settle(50 * time.Minute)
		b.create(sys, b.spec("recent"), false)
		b.command(sys, "recent", transfer.Cancel{})
		settle(time.Second)
		stop(sys)
		for _, id := range []string{"a", summarized[0], "member", "replaced", "compared", "recent"} {
			if !stored(id) {
				b.Fatalf("%s is gone too early", id)
			}
		}
		settle(30 * time.Minute)
		stop(b.node())
		for id, want := range map[string]bool{"a": false, summarized[0]: false, "member": false, "replaced": false, "compared": true, "recent": true} {
			if stored(id) != want {
				b.Errorf("the record of %s is there: %v", id, !want)
			}
		}
		if left := b.objects.Uploads(); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

// TestAcknowledge acknowledges an end once, and lists the unacknowledged transfers.
func TestAcknowledge(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a"), true)
		b.create(sys, b.spec("b"), true)
		b.completed(sys, "a")
		first := b.command(sys, "a", transfer.Acknowledge{})
		settle(time.Hour)
		again := b.command(sys, "a", transfer.Acknowledge{})
		if first.State.Acknowledged.IsZero() || again.ETag != first.ETag {
			b.Errorf("acknowledged at %v, then %s after %s", first.State.Acknowledged, again.ETag, first.ETag)
		}
		page, err := sys.List(b.Context(), actors.Query{Limit: 10, Unacknowledged: true})
		if err != nil || len(page.Transfers) != 1 || page.Transfers[0].State.Spec.ID != "b" {
			b.Errorf("%d are not acknowledged, %v", len(page.Transfers), err)
		}
	})
}
