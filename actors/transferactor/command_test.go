package transferactor_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestCommandsInEachPhase sends every command in every phase. A command is executed, changes
// nothing, or is rejected as a conflict.
func TestCommandsInEachPhase(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	const conflict = "conflict"
	rate := int64(4096)
	commands := map[string]transfer.Event{
		"start": transfer.Start{}, "pause": transfer.Pause{}, "resume": transfer.Resume{}, "cancel": transfer.Cancel{},
		"retry": transfer.Retry{}, "update": transfer.Update{RateLimit: &rate}, "acknowledge": transfer.Acknowledge{},
	}
	// The state of the transfer right after the command.
	outcomes := map[transfer.Phase]map[string]string{
		transfer.PhaseIdle:       {"start": "RUNNING", "pause": conflict, "resume": conflict, "cancel": "CANCELED", "retry": conflict, "update": "IDLE", "acknowledge": conflict},
		transfer.PhaseQueued:     {"start": "QUEUED", "pause": "PAUSED", "resume": "QUEUED", "cancel": "CANCELED", "retry": "QUEUED", "update": "QUEUED", "acknowledge": conflict},
		transfer.PhaseRunning:    {"start": "RUNNING", "pause": "PAUSED", "resume": "RUNNING", "cancel": "CANCELED", "retry": "RUNNING", "update": "RUNNING", "acknowledge": conflict},
		transfer.PhaseCompleting: {"start": "COMPLETING", "pause": conflict, "resume": "COMPLETING", "cancel": "COMPLETING", "retry": "COMPLETING", "update": "COMPLETING", "acknowledge": conflict},
		transfer.PhasePaused:     {"start": "PAUSED", "pause": "PAUSED", "resume": "RUNNING", "cancel": "CANCELED", "retry": "PAUSED", "update": "PAUSED", "acknowledge": conflict},
		transfer.PhaseCompleted:  {"start": conflict, "pause": conflict, "resume": conflict, "cancel": "COMPLETED", "retry": conflict, "update": conflict, "acknowledge": "COMPLETED"},
		transfer.PhaseCanceled:   {"start": conflict, "pause": conflict, "resume": conflict, "cancel": "CANCELED", "retry": conflict, "update": conflict, "acknowledge": "CANCELED"},
		transfer.PhaseFailed:     {"start": conflict, "pause": conflict, "resume": conflict, "cancel": "FAILED", "retry": "RUNNING", "update": "FAILED", "acknowledge": "FAILED"},
	}
	for phase, expected := range outcomes {
		for name, want := range expected {
			t.Run(string(phase)+"/"+name, func(t *testing.T) {
				systemtest.InPhase(t, phase, func(b *systemtest.Bubble, sys *actors.System) {
					before := b.Get(sys, "a")
					_, err := sys.Command(b.Context(), "a", commands[name], "")
					if want == conflict {
						b.Code(err, errcode.State)
						after := b.Want(sys, "a", phase)
						if after.ETag != before.ETag {
							b.Error("a refused command changed the record")
						}
						return
					}
					if err != nil {
						b.Fatal(err)
					}
					systemtest.Settle(time.Millisecond)
					b.Want(sys, "a", transfer.Phase(want))
				})
			})
		}
	}
}

// TestPauseHoldsTheBytes pauses and resumes several times: nothing stored is
// fetched again, and nothing moves while it is paused.
func TestPauseHoldsTheBytes(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 8, func(b *systemtest.Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 2 * systemtest.PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		for range 3 {
			systemtest.Settle(1300 * time.Millisecond)
			view := b.Command(sys, "a", transfer.Pause{})
			if !slices.Equal(view.State.Pauses, []transfer.PauseReason{transfer.PauseApplication}) {
				b.Errorf("paused because %v", view.State.Pauses)
			}
			served := b.Source.Served()
			systemtest.Settle(time.Hour)
			if b.Source.Served() != served {
				b.Error("bytes moved while paused")
			}
			b.Command(sys, "a", transfer.Resume{})
		}
		b.Completed(sys, "a")
		if got := b.Objects.Commits(); got != 8 {
			b.Errorf("%d parts were stored, want 8", got)
		}
	})
}

// TestCancelRemoves cancels in each phase: nothing is published afterwards, and
// nothing is left behind.
func TestCancelRemoves(t *testing.T) {
	t.Parallel()
	for _, phase := range []transfer.Phase{transfer.PhaseIdle, transfer.PhaseQueued, transfer.PhaseRunning, transfer.PhasePaused} {
		t.Run(string(phase), func(t *testing.T) {
			systemtest.InPhase(t, phase, func(b *systemtest.Bubble, sys *actors.System) {
				view := b.Command(sys, "a", transfer.Cancel{By: "me", Reason: "enough"})
				if view.State.CanceledBy != "me" || view.State.CancelReason != "enough" {
					b.Errorf("canceled by %q because %q", view.State.CanceledBy, view.State.CancelReason)
				}
				systemtest.Settle(time.Hour)
				b.Want(sys, "a", transfer.PhaseCanceled)
				if b.Objects.Result("/results/a") != nil {
					b.Error("a canceled transfer was published")
				}
				if left := b.Objects.Uploads(); len(left) > 0 {
					b.Errorf("left behind: %v", left)
				}
			})
		})
	}
}

// TestEndIsRecordedFirst makes the store fail before a cancellation is written. The transfer must
// not be shown as canceled, because a crash would undo the cancellation.
func TestEndIsRecordedFirst(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 8, func(b *systemtest.Bubble) {
		var away atomic.Bool
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Op == storagetest.OpSwap && c.Name == record.TransferKey("a") {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		systemtest.Settle(time.Second)
		away.Store(true)
		ctx, cancel := context.WithTimeout(b.Context(), 30*time.Second)
		defer cancel()
		watch := sys.Watch([]string{"a"})
		defer watch.Close()
		if _, err := watch.Next(ctx); err != nil {
			b.Fatal(err)
		}
		go func() {
			_, err := sys.Command(ctx, "a", transfer.Cancel{}, "")
			if err == nil {
				b.Error("the command was confirmed")
			}
		}()
		for {
			view, err := watch.Next(ctx)
			if err != nil {
				break
			}
			if view.State.Phase.Terminal() {
				b.Fatal("an end was shown that is not recorded")
			}
		}
		away.Store(false)
		systemtest.Settle(time.Minute)
		b.Want(sys, "a", transfer.PhaseCanceled)
	})
}

// TestETags checks that a command is accepted only with the current ETag.
func TestETags(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		sys := b.Node()
		first := b.Create(sys, b.Spec("a"), false)
		low := request.PriorityLow
		second, err := sys.Command(b.Context(), "a", transfer.Update{Priority: &low}, first.ETag)
		if err != nil {
			b.Fatal(err)
		}
		if second.ETag == first.ETag || second.State.Spec.Priority != low {
			b.Errorf("etag %s after %s, priority %s", second.ETag, first.ETag, second.State.Spec.Priority)
		}
		_, err = sys.Command(b.Context(), "a", transfer.Start{}, first.ETag)
		b.Code(err, errcode.Stale)
		b.Want(sys, "a", transfer.PhaseIdle)
		if _, err := sys.Command(b.Context(), "a", transfer.Start{}, second.ETag); err != nil {
			b.Fatal(err)
		}
		b.Completed(sys, "a")
	})
}

// TestCreateAgain creates a transfer with an existing id: it is the same transfer if the specs are
// the same, and a conflict otherwise.
func TestCreateAgain(t *testing.T) {
	t.Parallel()
	for phase := range systemtest.Phases {
		t.Run(string(phase), func(t *testing.T) {
			systemtest.InPhase(t, phase, func(b *systemtest.Bubble, sys *actors.System) {
				before := b.Get(sys, "a")
				view, created, err := sys.Create(b.Context(), before.State.Spec, true)
				if err != nil || created {
					b.Fatalf("created %v: %v", created, err)
				}
				if view.State.Nonce != before.State.Nonce || view.State.Phase != phase {
					b.Errorf("answered with another transfer, %s", view.State.Phase)
				}
				_, _, err = sys.Create(b.Context(), b.Spec("a", func(s *request.Spec) { s.Source.Place = place.Of("https://origin.example/other") }), true)
				b.Code(err, errcode.IDConflict)
			})
		})
	}
}

// TestCreateAtOnce creates one id from many callers concurrently. Exactly one caller creates the
// transfer.
func TestCreateAtOnce(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		sys := b.Node()
		created := make(chan bool, 32)
		for range cap(created) {
			go func() {
				_, was, err := sys.Create(b.Context(), b.Spec("a"), true)
				if err != nil {
					b.Error(err)
				}
				created <- was
			}()
		}
		winners := 0
		for range cap(created) {
			if <-created {
				winners++
			}
		}
		if winners != 1 {
			b.Errorf("%d have created it", winners)
		}
		b.Completed(sys, "a")
	})
}

// TestDestinations checks that a destination is rejected if it exists, is being written by another
// live transfer, or has no store.
func TestDestinations(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 2, func(b *systemtest.Bubble) {
		sys := b.Node()
		same := func(s *request.Spec) { s.Destination.Place = place.Of(systemtest.Dest("shared")) }
		b.Create(sys, b.Spec("a", same), false)
		_, _, err := sys.Create(b.Context(), b.Spec("b", same), true)
		b.Code(err, errcode.DestBusy)
		b.Create(sys, b.Spec("c", func(s *request.Spec) { s.Destination.Place = place.Of(systemtest.Dest("SHARED")) }), true) // another file
		b.Command(sys, "a", transfer.Cancel{})
		b.Create(sys, b.Spec("b", same), true)
		b.Await(sys, "b")
		_, _, err = sys.Create(b.Context(), b.Spec("d", same), true)
		b.Code(err, errcode.DestExists)
		b.Create(sys, b.Spec("e", same, func(s *request.Spec) { s.IfExists = request.IfExistsSkip }), true)
		if view := b.Await(sys, "e"); !view.State.Skipped {
			b.Error("not skipped although the destination exists")
		}
		_, _, err = sys.Create(b.Context(), b.Spec("f", func(s *request.Spec) { s.Destination.Place = place.Of("s3://bucket/key") }), true)
		b.Code(err, errcode.URLScheme)
	})
}

// TestDestinationFreeAtTheEnd creates several transfers with the same destination, each when the
// end of the previous one is shown: none is refused.
func TestDestinationFreeAtTheEnd(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		sys := b.Node()
		for i := range 100 {
			id := fmt.Sprint("t", i)
			b.Create(sys, b.Spec(id, func(s *request.Spec) {
				s.Destination.Place = place.Of(systemtest.Dest("shared"))
				s.IfExists = request.IfExistsOverwrite
			}), true)
			b.Await(sys, id)
		}
	})
}

// TestDestinationOfAnotherNode sends a create request to a node that does not own the shard, as
// happens while shards move. The request reserves no destination on that node.
func TestDestinationOfAnotherNode(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 2, func(c *systemtest.Cluster) {
		same := func(s *request.Spec) {
			s.Destination.Place = place.Of(systemtest.Dest("shared"))
			s.IfExists = request.IfExistsOverwrite
		}
		wrong := 0
		here := 0
		for i := range 20 {
			id := fmt.Sprint("t", i)
			if err := systemtest.CreateLocally(c.Context(), c.Systems["n1"], c.Spec(id, same)); err != nil {
				c.Code(err, errcode.ShuttingDown)
				wrong++
				continue
			}
			c.Await(c.Systems["n2"], id)
			here++
		}
		if wrong == 0 || here == 0 {
			c.Errorf("%d had another node, %d did not", wrong, here)
		}
	})
}

// TestDeleteReplyLost loses the response to a deletion on another node. The second attempt finds no
// transfer, and succeeds.
func TestDeleteReplyLost(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 2, func(c *systemtest.Cluster) {
		lost := 0
		for i := range 6 {
			id := fmt.Sprint("t", i)
			c.Create(c.Systems["n1"], c.Spec(id), true)
			c.Completed(c.Systems["n1"], id)
			c.Mu.Lock()
			once := true
			c.Silent.Set(func(kind string) bool {
				silent := once && kind == "command"
				if silent {
					once = false
					lost++
				}
				return silent
			})
			c.Mu.Unlock()
			if view := c.Command(c.Systems["n1"], id, transfer.Purge{}); view == nil {
				c.Errorf("%s was deleted without an answer", id)
			}
			_, err := c.Systems["n1"].Get(c.Context(), id)
			c.Code(err, errcode.NotFound)
		}
		if lost == 0 {
			c.Error("no answer was lost")
		}
	})
}

// TestRetryOfABusyDestination retries a failed transfer whose destination has
// another writer by now.
func TestRetryOfABusyDestination(t *testing.T) {
	t.Parallel()
	systemtest.InPhase(t, transfer.PhaseFailed, func(b *systemtest.Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("b", func(s *request.Spec) { s.Destination.Place = place.Of(systemtest.Dest("a")) }), true)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.Code(err, errcode.DestBusy)
		b.Command(sys, "b", transfer.Cancel{})
		b.Command(sys, "a", transfer.Retry{})
		b.Completed(sys, "a")
	})
}

// TestNotFound requests ids that were never created.
func TestNotFound(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		sys := b.Node()
		_, err := sys.Get(b.Context(), "nobody")
		b.Code(err, errcode.NotFound)
		_, err = sys.Command(b.Context(), "nobody", transfer.Pause{}, "")
		b.Code(err, errcode.NotFound)
		_, _, err = sys.Explain(b.Context(), "nobody")
		b.Code(err, errcode.NotFound)
		_, err = sys.Read(b.Context(), "nobody", watch.ReadOptions{PausedTimeout: watch.NoTimeout})
		b.Code(err, errcode.NotFound)
	})
}

// TestExplain asks in each phase why the transfer does not run.
func TestExplain(t *testing.T) {
	t.Parallel()
	words := map[transfer.Phase]string{
		transfer.PhaseIdle: "start it", transfer.PhaseQueued: "all slots", transfer.PhasePaused: "resume it",
		transfer.PhaseFailed: "retry it", transfer.PhaseCanceled: "canceled",
	}
	for phase := range systemtest.Phases {
		t.Run(string(phase), func(t *testing.T) {
			systemtest.InPhase(t, phase, func(b *systemtest.Bubble, sys *actors.System) {
				view, reasons, err := sys.Explain(b.Context(), "a")
				if err != nil || view.State.Phase != phase {
					b.Fatalf("Explain = phase %s, %v; want %s, nil", view.State.Phase, err, phase)
				}
				if want := words[phase]; !strings.Contains(strings.Join(reasons, "\n"), want) {
					b.Errorf("explained by %q, want %q", reasons, want)
				}
				if phase == transfer.PhaseFailed && !strings.Contains(reasons[len(reasons)-1], string(errcode.Status)) {
					b.Errorf("the failure is not named: %q", reasons)
				}
			})
		})
	}
}
