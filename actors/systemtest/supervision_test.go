package systemtest

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestPanicsRestartOneTransfer makes every call of a transfer panic once: it restarts and
// completes, and no other transfer is affected.
func TestPanicsRestartOneTransfer(t *testing.T) {
	t.Parallel()
	ops := []storagetest.Op{
		storagetest.OpBegin, storagetest.OpOpenPart, storagetest.OpReadFrom, storagetest.OpCommit,
		storagetest.OpReadBack, storagetest.OpComplete, storagetest.OpSwap,
	}
	for _, op := range ops {
		t.Run(string(op), func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				var fired atomic.Bool
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Op == op && aboutA(c.Name) && fired.CompareAndSwap(false, true) {
						faulttest.Hit(t)
						panic("a bug in the store")
					}
					return storagetest.Fault{}
				}
				sys := b.Node()
				for _, id := range []string{"a", "b"} {
					b.Create(sys, b.Spec(id, func(s *request.Spec) { s.WantSHA256 = true }), true)
				}
				began := time.Now()
				b.Completed(sys, "b")
				if took := time.Since(began); took > 100*time.Millisecond {
					b.Errorf("the neighbour took %v", took)
				}
				b.Completed(sys, "a")
				if !fired.Load() {
					b.Error("nothing has panicked")
				}
			})
		})
	}
	for _, answer := range []actorstest.Answer{{Panic: "a bug in the source"}, {PanicBody: "a bug in a body"}} {
		t.Run(answer.Panic+answer.PanicBody, func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				var fired atomic.Bool
				b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
					if req.URL == "https://origin.example/a" && fired.CompareAndSwap(false, true) {
						return answer
					}
					return actorstest.Answer{}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a"), true)
				b.Create(sys, b.Spec("b"), true)
				b.Completed(sys, "b")
				b.Completed(sys, "a")
			})
		})
	}
}

// aboutA reports whether a record or an object belongs to the transfer "a".
func aboutA(name string) bool {
	return name == record.TransferKey("a") || name == "/results/a"
}

// TestPoisonIsQuarantined: a transfer that always panics is retried a few times, then fails, and
// can be retried by a user.
func TestPoisonIsQuarantined(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		var fixed atomic.Bool
		var tries []time.Time
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if !fixed.Load() && req.URL == "https://origin.example/a" {
				tries = append(tries, time.Now())
				return actorstest.Answer{Panic: "poison"}
			}
			return actorstest.Answer{}
		}
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		b.Create(sys, b.Spec("b"), true)
		b.Completed(sys, "b")
		view := b.Await(sys, "a")
		if view.State.Phase != transfer.PhaseFailed || view.State.Err.Code != errcode.Quarantined {
			b.Fatalf("ended %s: %v", view.State.Phase, view.State.Err)
		}
		if len(tries) < 3 || len(tries) > 10 {
			b.Errorf("tried %d times", len(tries))
		}
		for i := 2; i < len(tries); i++ {
			if tries[i].Sub(tries[i-1]) < tries[i-1].Sub(tries[i-2]) {
				b.Errorf("waits between tries do not grow: %v", tries)
			}
		}
		Settle(time.Hour)
		b.Want(sys, "a", transfer.PhaseFailed)
		page, err := sys.List(b.Context(), actors.Query{Statuses: []string{"FAILED"}, Limit: 10})
		if err != nil || len(page.Transfers) != 1 {
			b.Fatalf("%d failed transfers are listed (%v), want 1", len(page.Transfers), err)
		}
		b.Create(sys, b.Spec("c"), true)
		b.Completed(sys, "c")
		fixed.Store(true)
		b.Command(sys, "a", transfer.Retry{})
		b.Completed(sys, "a")
		if left := b.Objects.Uploads(); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

// TestLooksWhileCrashed asks for a transfer that waits to be started again
// after a panic: the list must not wait for it.
func TestLooksWhileCrashed(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Panic: "poison"} }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		Settle(200 * time.Millisecond)
		began := time.Now()
		if _, err := sys.List(b.Context(), actors.Query{Limit: 10}); err != nil {
			b.Fatal(err)
		}
		if took := time.Since(began); took > 100*time.Millisecond {
			b.Errorf("the list took %v", took)
		}
	})
}

// TestStopsWhileCrashed ends the node while a transfer waits to be started
// again.
func TestStopsWhileCrashed(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Panic: "poison"} }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		Settle(8 * time.Second)
		began := time.Now()
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		if took := time.Since(began); took > time.Second {
			b.Errorf("stopping took %v", took)
		}
	})
}

// TestCrashAtTheTop makes top-level actors panic: either the node stops, so that another takes
// over, or all transfers continue.
func TestCrashAtTheTop(t *testing.T) {
	t.Parallel()
	for name, ends := range map[string]bool{"shards": true, "lease": true, "slots": false} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				b.Config = func(c *actors.Config) { c.Slots = 1 }
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
				sys := b.Node()
				for _, id := range []string{"a", "b", "c"} {
					b.Create(sys, b.Spec(id, OneConnection), true)
				}
				Settle(time.Second)
				CrashActor(sys, name)
				Settle(time.Second)
				select {
				case err := <-sys.Failed():
					if !ends {
						b.Errorf("the node ended: %v", err)
					}
					return
				default:
				}
				if ends {
					b.Fatal("the node continues")
				}
				for _, id := range []string{"a", "b", "c"} {
					b.Completed(sys, id)
				}
			})
		})
	}
}

// panickingSource is a source whose first requests wait for a goroutine that panics. It reports the
// failure as a network error, as an endpoint does.
type panickingSource struct {
	*actorstest.Source
	// run runs the goroutine and returns the error that the endpoint keeps as the cause.
	run  func(ctx context.Context) error
	left atomic.Int32
}

func (s *panickingSource) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if s.left.Add(-1) < 0 {
		return s.Source.Open(ctx, req)
	}
	return nil, &errcode.Error{Code: errcode.Reset, Err: s.run(ctx)}
}

func firstPanic() error { panic("the first panic") }

// loggedPanics returns the log lines with a stack.
func (b *Bubble) loggedPanics() []string {
	return slices.DeleteFunc(b.log.all(), func(line string) bool { return !strings.Contains(line, " stack=") })
}

// TestPanicOfEndpointIsCrash checks that a panic in a goroutine of an endpoint counts as a crash,
// not as a network error. The panic may reach the actor through the context or through the returned
// error.
func TestPanicOfEndpointIsCrash(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(context.Context) error{
		"error is dropped": func(ctx context.Context) error {
			<-panics.Start(ctx, firstPanic)
			return nil
		},
		"goroutine is shared": func(context.Context) error {
			return <-panics.Start(panics.WithSupervisor(t.Context(), func(*panics.Error) {}), firstPanic)
		},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				const crashes = owner.CrashLimit + 1
				source := &panickingSource{Source: b.Source, run: run}
				source.left.Store(crashes)
				b.Config = func(c *actors.Config) { actorstest.UseSource(c.Backends, source) }
				sys := b.Node()
				b.Create(sys, b.Spec("a"), true)
				b.Code(b.Await(sys, "a").State.Err, errcode.Quarantined)
				logged := b.loggedPanics()
				if len(logged) != crashes || !strings.Contains(logged[0], "firstPanic") {
					b.Errorf("%d crashes are logged as %q", crashes, logged)
				}
				b.Command(sys, "a", transfer.Retry{})
				b.Completed(sys, "a")
			})
		})
	}
}

// TestPanicOfWorkerKeepsItsStack: the log names the function that panicked, once.
func TestPanicOfWorkerKeepsItsStack(t *testing.T) {
	t.Parallel()
	for _, op := range []storagetest.Op{storagetest.OpBegin, storagetest.OpReadFrom, storagetest.OpCommit} {
		t.Run(string(op), func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				var fired atomic.Bool
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Op == op && fired.CompareAndSwap(false, true) {
						faulttest.Hit(t)
						_ = firstPanic()
					}
					return storagetest.Fault{}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a"), true)
				b.Completed(sys, "a")
				if logged := b.loggedPanics(); len(logged) != 1 || !strings.Contains(logged[0], "firstPanic") {
					b.Errorf("logged %q", logged)
				}
			})
		})
	}
}

// TestPanicOfShardWorkFailsOneRequest: a panic while a record is created or read for a request does
// not stop the node.
func TestPanicOfShardWorkFailsOneRequest(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		var broken atomic.Bool
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if broken.Load() && (c.Name == record.TransferKey("a") || (c.Op == storagetest.OpCreate && c.Name == record.TransferKey("b"))) {
				faulttest.Hit(t)
				_ = firstPanic()
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		broken.Store(true)
		_, err := sys.Get(b.Context(), "a")
		b.Code(err, errcode.Internal)
		_, _, err = sys.Create(b.Context(), b.Spec("b"), true)
		b.Code(err, errcode.Internal)
		broken.Store(false)
		b.Command(sys, "a", transfer.Start{})
		b.Completed(sys, "a")
	})
}
