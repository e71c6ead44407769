package systemtest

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
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// phases has the functions that bring a transfer "a" into each lasting phase.
var phases = map[transfer.Phase]func(b *bubble, sys *actors.System){
	transfer.PhaseIdle: func(b *bubble, sys *actors.System) { b.create(sys, b.spec("a"), false) },
	transfer.PhaseQueued: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("busy", func(s *request.Spec) { s.Priority = request.PriorityHigh }), true)
		settle(time.Millisecond)
		b.create(sys, b.spec("a"), true)
	},
	transfer.PhaseRunning: func(b *bubble, sys *actors.System) { b.create(sys, b.spec("a"), true) },
	transfer.PhaseCompleting: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("a"), true)
		settle(20 * time.Second)
	},
	transfer.PhasePaused: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("a"), true)
		settle(time.Second)
		b.command(sys, "a", transfer.Pause{})
	},
	transfer.PhaseCompleted: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("a"), true)
		b.await(sys, "a")
	},
	transfer.PhaseCanceled: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("a"), true)
		b.command(sys, "a", transfer.Cancel{By: "me", Reason: "test"})
	},
	transfer.PhaseFailed: func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("a"), true)
		b.await(sys, "a")
	},
}

// inPhase runs a test with a transfer "a" that is in the phase and stays there
// for a while.
func inPhase(t *testing.T, phase transfer.Phase, test func(b *bubble, sys *actors.System)) {
	inBubble(t, 4, func(b *bubble) {
		b.config = func(c *actors.Config) { c.Slots = 1 }
		refusals := map[bool]int{true: 1}[phase == transfer.PhaseFailed]
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			if refusals > 0 {
				refusals--
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404, Message: "not found"}}
			}
			return actorstest.Answer{Rate: partSize}
		}
		if phase == transfer.PhaseCompleting {
			b.hook = func(c storagetest.Call) storagetest.Fault {
				if c.Op == storagetest.OpComplete {
					return storagetest.Fault{Delay: time.Minute}
				}
				return storagetest.Fault{}
			}
		}
		sys := b.node()
		phases[phase](b, sys)
		settle(time.Second)
		b.want(sys, "a", phase)
		test(b, sys)
	})
}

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
				inPhase(t, phase, func(b *bubble, sys *actors.System) {
					before := b.get(sys, "a")
					_, err := sys.Command(b.Context(), "a", commands[name], "")
					if want == conflict {
						b.code(err, errcode.State)
						after := b.want(sys, "a", phase)
						if after.ETag != before.ETag {
							b.Error("a refused command changed the record")
						}
						return
					}
					if err != nil {
						b.Fatal(err)
					}
					settle(time.Millisecond)
					b.want(sys, "a", transfer.Phase(want))
				})
			})
		}
	}
}

// TestPauseHoldsTheBytes pauses and resumes several times: nothing stored is
// fetched again, and nothing moves while it is paused.
func TestPauseHoldsTheBytes(t *testing.T) {
	t.Parallel()
	inBubble(t, 8, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 2 * partSize} }
		sys := b.node()
		b.create(sys, b.spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		for range 3 {
			settle(1300 * time.Millisecond)
			snap := b.command(sys, "a", transfer.Pause{})
			if !slices.Equal(snap.State.Pauses, []transfer.PauseReason{transfer.PauseApplication}) {
				b.Errorf("paused because %v", snap.State.Pauses)
			}
			served := b.source.Served()
			settle(time.Hour)
			if b.source.Served() != served {
				b.Error("bytes moved while paused")
			}
			b.command(sys, "a", transfer.Resume{})
		}
		b.completed(sys, "a")
		if got := b.objects.Commits(); got != 8 {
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
			inPhase(t, phase, func(b *bubble, sys *actors.System) {
				snap := b.command(sys, "a", transfer.Cancel{By: "me", Reason: "enough"})
				if snap.State.CanceledBy != "me" || snap.State.CancelReason != "enough" {
					b.Errorf("canceled by %q because %q", snap.State.CanceledBy, snap.State.CancelReason)
				}
				settle(time.Hour)
				b.want(sys, "a", transfer.PhaseCanceled)
				if b.objects.Result("/results/a") != nil {
					b.Error("a canceled transfer was published")
				}
				if left := b.objects.Uploads(); len(left) > 0 {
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
	inBubble(t, 8, func(b *bubble) {
		var away atomic.Bool
		b.hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Op == storagetest.OpSwap && c.Name == record.TransferKey("a") {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		sys := b.node()
		b.create(sys, b.spec("a"), true)
		settle(time.Second)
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
			snap, err := watch.Next(ctx)
			if err != nil {
				break
			}
			if snap.State.Phase.Terminal() {
				b.Fatal("an end was shown that is not recorded")
			}
		}
		away.Store(false)
		settle(time.Minute)
		b.want(sys, "a", transfer.PhaseCanceled)
	})
}

// TestETags checks that a command is accepted only with the current ETag.
func TestETags(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		first := b.create(sys, b.spec("a"), false)
		low := request.PriorityLow
		second, err := sys.Command(b.Context(), "a", transfer.Update{Priority: &low}, first.ETag)
		if err != nil {
			b.Fatal(err)
		}
		if second.ETag == first.ETag || second.State.Spec.Priority != low {
			b.Errorf("etag %s after %s, priority %s", second.ETag, first.ETag, second.State.Spec.Priority)
		}
		_, err = sys.Command(b.Context(), "a", transfer.Start{}, first.ETag)
		b.code(err, errcode.Stale)
		b.want(sys, "a", transfer.PhaseIdle)
		if _, err := sys.Command(b.Context(), "a", transfer.Start{}, second.ETag); err != nil {
			b.Fatal(err)
		}
		b.completed(sys, "a")
	})
}

// TestCreateAgain creates a transfer with an existing id: it is the same transfer if the specs are
// the same, and a conflict otherwise.
func TestCreateAgain(t *testing.T) {
	t.Parallel()
	for phase := range phases {
		t.Run(string(phase), func(t *testing.T) {
			inPhase(t, phase, func(b *bubble, sys *actors.System) {
				before := b.get(sys, "a")
				snap, created, err := sys.Create(b.Context(), before.State.Spec, true)
				if err != nil || created {
					b.Fatalf("created %v: %v", created, err)
				}
				if snap.State.Nonce != before.State.Nonce || snap.State.Phase != phase {
					b.Errorf("answered with another transfer, %s", snap.State.Phase)
				}
				_, _, err = sys.Create(b.Context(), b.spec("a", func(s *request.Spec) { s.Source.Place = place.Of("https://origin.example/other") }), true)
				b.code(err, errcode.IDConflict)
			})
		})
	}
}

// TestCreateAtOnce creates one id from many callers concurrently. Exactly one caller creates the
// transfer.
func TestCreateAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		created := make(chan bool, 32)
		for range cap(created) {
			go func() {
				_, was, err := sys.Create(b.Context(), b.spec("a"), true)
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
		b.completed(sys, "a")
	})
}

// TestDestinations checks that a destination is rejected if it exists, is being written by another
// live transfer, or has no store.
func TestDestinations(t *testing.T) {
	t.Parallel()
	inBubble(t, 2, func(b *bubble) {
		sys := b.node()
		same := func(s *request.Spec) { s.Destination.Place = place.Of(dest("shared")) }
		b.create(sys, b.spec("a", same), false)
		_, _, err := sys.Create(b.Context(), b.spec("b", same), true)
		b.code(err, errcode.DestBusy)
		b.create(sys, b.spec("c", func(s *request.Spec) { s.Destination.Place = place.Of(dest("SHARED")) }), true) // another file
		b.command(sys, "a", transfer.Cancel{})
		b.create(sys, b.spec("b", same), true)
		b.await(sys, "b")
		_, _, err = sys.Create(b.Context(), b.spec("d", same), true)
		b.code(err, errcode.DestExists)
		b.create(sys, b.spec("e", same, func(s *request.Spec) { s.IfExists = request.IfExistsSkip }), true)
		if snap := b.await(sys, "e"); !snap.State.Skipped {
			b.Error("not skipped although the destination exists")
		}
		_, _, err = sys.Create(b.Context(), b.spec("f", func(s *request.Spec) { s.Destination.Place = place.Of("s3://bucket/key") }), true)
		b.code(err, errcode.URLScheme)
	})
}

// TestDestinationFreeAtTheEnd creates several transfers with the same destination, each when the
// end of the previous one is shown: none is refused.
func TestDestinationFreeAtTheEnd(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		for i := range 100 {
			id := fmt.Sprint("t", i)
			b.create(sys, b.spec(id, func(s *request.Spec) {
				s.Destination.Place = place.Of(dest("shared"))
				s.IfExists = request.IfExistsOverwrite
			}), true)
			b.await(sys, id)
		}
	})
}

// TestDestinationOfAnotherNode sends a create request to a node that does not own the shard, as
// happens while shards move. The request reserves no destination on that node.
func TestDestinationOfAnotherNode(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 2, func(c *testCluster) {
		same := func(s *request.Spec) {
			s.Destination.Place = place.Of(dest("shared"))
			s.IfExists = request.IfExistsOverwrite
		}
		wrong := 0
		here := 0
		for i := range 20 {
			id := fmt.Sprint("t", i)
			if err := createLocally(c.Context(), c.systems["n1"], c.spec(id, same)); err != nil {
				c.code(err, errcode.ShuttingDown)
				wrong++
				continue
			}
			c.await(c.systems["n2"], id)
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
	inCluster(t, 1, 2, func(c *testCluster) {
		lost := 0
		for i := range 6 {
			id := fmt.Sprint("t", i)
			c.create(c.systems["n1"], c.spec(id), true)
			c.completed(c.systems["n1"], id)
			c.mu.Lock()
			once := true
			c.silent.set(func(kind string) bool {
				silent := once && kind == "command"
				if silent {
					once = false
					lost++
				}
				return silent
			})
			c.mu.Unlock()
			if snap := c.command(c.systems["n1"], id, transfer.Purge{}); snap == nil {
				c.Errorf("%s was deleted without an answer", id)
			}
			_, err := c.systems["n1"].Get(c.Context(), id)
			c.code(err, errcode.NotFound)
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
	inPhase(t, transfer.PhaseFailed, func(b *bubble, sys *actors.System) {
		b.create(sys, b.spec("b", func(s *request.Spec) { s.Destination.Place = place.Of(dest("a")) }), true)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.code(err, errcode.DestBusy)
		b.command(sys, "b", transfer.Cancel{})
		b.command(sys, "a", transfer.Retry{})
		b.completed(sys, "a")
	})
}

// TestNotFound requests ids that were never created.
func TestNotFound(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		sys := b.node()
		_, err := sys.Get(b.Context(), "nobody")
		b.code(err, errcode.NotFound)
		_, err = sys.Command(b.Context(), "nobody", transfer.Pause{}, "")
		b.code(err, errcode.NotFound)
		_, _, err = sys.Explain(b.Context(), "nobody")
		b.code(err, errcode.NotFound)
		_, err = sys.Read(b.Context(), "nobody", watch.ReadOptions{PausedTimeout: watch.NoTimeout})
		b.code(err, errcode.NotFound)
	})
}

// TestExplain asks in each phase why the transfer does not run.
func TestExplain(t *testing.T) {
	t.Parallel()
	words := map[transfer.Phase]string{
		transfer.PhaseIdle: "start it", transfer.PhaseQueued: "all slots", transfer.PhasePaused: "resume it",
		transfer.PhaseFailed: "retry it", transfer.PhaseCanceled: "canceled",
	}
	for phase := range phases {
		t.Run(string(phase), func(t *testing.T) {
			inPhase(t, phase, func(b *bubble, sys *actors.System) {
				snap, reasons, err := sys.Explain(b.Context(), "a")
				if err != nil || snap.State.Phase != phase {
					b.Fatalf("Explain = phase %s, %v; want %s, nil", snap.State.Phase, err, phase)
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
