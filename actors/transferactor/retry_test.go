package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestBackoff makes a source fail forever. The delays between attempts follow transfer.Backoff, and
// the transfer fails when its retry budget is spent.
func TestBackoff(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		var tries []time.Time
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			tries = append(tries, time.Now())
			return actorstest.Answer{Err: errcode.Errorf(errcode.Connect, "refused")}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		view := b.Await(sys, "a")
		if view.State.Phase != transfer.PhaseFailed || view.State.Err.Code != errcode.Connect {
			b.Fatalf("ended %s: %v", view.State.Phase, view.State.Err)
		}
		if len(tries) != 6 {
			b.Fatalf("tried %d times, want once and 5 times again", len(tries))
		}
		for i := 1; i < len(tries); i++ {
			if got, want := tries[i].Sub(tries[i-1]), errcode.Backoff(i, 0.5); got != want {
				b.Errorf("wait %d was %v, want %v", i, got, want)
			}
		}
	})
}

// TestRetryAfter checks that all transfers avoid a host for as long as it requests, while transfers
// from other hosts run.
func TestRetryAfter(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		began := time.Now()
		var early []string
		asked := false
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if req.URL == "https://elsewhere.example/" {
				return actorstest.Answer{}
			}
			if !asked {
				asked = true
				return actorstest.Answer{Err: &errcode.Error{
					Code: errcode.StatusRetry, Status: 429, RetryAfter: 90 * time.Second, Message: "too many requests",
				}}
			}
			if time.Since(began) < 90*time.Second {
				early = append(early, req.URL)
			}
			return actorstest.Answer{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		systemtest.Settle(time.Second)
		b.Create(sys, b.Spec("b"), true)
		b.Create(sys, b.Spec("c", func(s *request.Spec) { s.Source.Place = place.Of("https://elsewhere.example/") }), true)
		b.Completed(sys, "c")
		if took := time.Since(began); took > 2*time.Second {
			b.Errorf("the transfer from another host took %v", took)
		}
		_, reasons, err := sys.Explain(b.Context(), "b")
		if err != nil || len(reasons) == 0 {
			b.Fatalf("no reason: %v", err)
		}
		b.Completed(sys, "a")
		b.Completed(sys, "b")
		if len(early) > 0 {
			b.Errorf("asked again too early: %v", early)
		}
		if took := time.Since(began); took > 95*time.Second {
			b.Errorf("all took %v", took)
		}
	})
}

// TestQueuedArePassive counts actors. Waiting and ended transfers have no actor, except briefly for
// a command.
func TestQueuedArePassive(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		b.Config = func(c *actors.Config) { c.Slots = 2 }
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 10 * time.Second} }
		sys := b.Node()
		ids := b.CreateMany(sys, 20)
		systemtest.Settle(time.Second)
		if got := systemtest.TransferActors(sys); got != 2 {
			b.Errorf("%d actors with 2 slots", got)
		}
		low := request.PriorityLow
		b.Command(sys, ids[19], transfer.Update{Priority: &low})
		b.Command(sys, ids[18], transfer.Pause{})
		systemtest.Settle(0)
		if got := systemtest.TransferActors(sys); got != 2 {
			b.Errorf("%d actors after commands", got)
		}
		b.Command(sys, ids[18], transfer.Resume{})
		for _, id := range ids {
			b.Completed(sys, id)
		}
		systemtest.Settle(time.Second)
		if got := systemtest.TransferActors(sys); got != 0 {
			b.Errorf("%d actors after all have ended", got)
		}
	})
}

// TestPriorities checks that transfers run by priority, and by age within a priority.
func TestPriorities(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		var order []string
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			order = append(order, req.URL[len("https://origin.example/"):])
			return actorstest.Answer{Delay: time.Second}
		}
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		for _, id := range []string{"first", "low", "second", "third", "high", "raised"} {
			b.Create(sys, b.Spec(id, func(s *request.Spec) {
				switch id {
				case "low":
					s.Priority = request.PriorityLow
				case "high":
					s.Priority = request.PriorityHigh
				}
			}), true)
			systemtest.Settle(time.Millisecond)
		}
		high := request.PriorityHigh
		b.Command(sys, "raised", transfer.Update{Priority: &high})
		b.Await(sys, "low")
		want := []string{"first", "high", "raised", "second", "third", "low"}
		for i := range want {
			if i >= len(order) || order[i] != want[i] {
				b.Fatalf("ran in the order %v, want %v", order, want)
			}
		}
	})
}

// TestKill kills the process at many points of a transfer. The next process resumes from the stored
// data, never from the start.
func TestKill(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 16, func(b *systemtest.Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		one := func(s *request.Spec) { s.Connections = 1 }
		sys := b.Node()
		b.Create(sys, b.Spec("a", one), true)
		kills := 0
		for ; kills < 100; kills++ {
			// Wait long enough for a checkpoint, because progress since the last checkpoint may be
			// lost.
			systemtest.Settle(3700 * time.Millisecond)
			if b.Get(sys, "a").State.Phase.Terminal() {
				break
			}
			sys.Abandon()
			systemtest.Settle(time.Second)
			sys = b.Node()
		}
		view := b.Completed(sys, "a")
		if kills < 3 || view.Epoch != uint64(kills+1) {
			b.Errorf("killed %d times, completed in epoch %d", kills, view.Epoch)
		}
		if got := b.Objects.Commits(); got > 16 {
			b.Errorf("%d parts were stored, want 16: the store lists what it has", got)
		}
		// Allow half a second of data for each kill, plus the bytes that were read ahead.
		if extra := b.Source.Served() - 16*systemtest.PartSize; extra > int64(kills)*systemtest.PartSize*6/10 {
			b.Errorf("%d bytes were served again for %d kills", extra, kills)
		}
	})
}

// TestContentChanges changes the content during a download, once and then repeatedly.
func TestContentChanges(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		changes int
		want    transfer.Phase
	}{"once": {1, transfer.PhaseCompleted}, "too often": {10, transfer.PhaseFailed}} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 8, func(b *systemtest.Bubble) {
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Rate: 4 * systemtest.PartSize, Cut: 3*systemtest.PartSize + 1}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
				for range test.changes {
					systemtest.Settle(600 * time.Millisecond)
					b.Source.Change()
				}
				view := b.Await(sys, "a")
				if view.State.Phase != test.want {
					b.Fatalf("ended %s: %v", view.State.Phase, view.State.Err)
				}
				if test.want == transfer.PhaseCompleted {
					b.CheckResult("a")
				} else if view.State.Err.Code != errcode.SourceChanged || b.Objects.Result("/results/a") != nil {
					b.Errorf("failed with %v", view.State.Err)
				}
				systemtest.Settle(time.Minute)
				if left := b.Objects.Uploads(); len(left) > 0 {
					b.Errorf("left behind: %v", left)
				}
			})
		})
	}
}
