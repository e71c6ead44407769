package systemtest

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestLeaseNotRenewable makes the lease fail while transfers run: the node suspends all of them,
// writes nothing, and resumes them without reading a record when the lease can be written again.
func TestLeaseNotRenewable(t *testing.T) {
	t.Parallel()
	InBubble(t, 8, func(b *Bubble) {
		var away, watched atomic.Bool
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Name == OwnLease {
				return storagetest.Refused()
			}
			if watched.Load() && away.Load() && c.Op != storagetest.OpGet {
				b.Errorf("%s %s while the lease was late", c.Op, c.Name)
			}
			if watched.Load() && (c.Op == storagetest.OpList || (c.Name == record.TransferKey("a") && c.Op == storagetest.OpGet)) {
				b.Errorf("%s %s after the lease was late", c.Op, c.Name)
			}
			return storagetest.Fault{}
		}
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize / 4} }
		b.Config = func(c *actors.Config) { c.Slots = 2 }
		sys := b.Node()
		for _, id := range []string{"a", "b", "c"} {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Connections = 1 }), true)
		}
		Settle(10 * time.Second)
		away.Store(true)
		Settle(12 * time.Second)
		watched.Store(true)
		served := b.Source.Served()
		Settle(time.Minute)
		if now := b.Source.Served(); now != served {
			b.Errorf("%d bytes were read while the lease was late", now-served)
		}
		b.Want(sys, "a", transfer.PhaseRunning)
		away.Store(false)
		Settle(10 * time.Second)
		watched.Store(false)
		for _, id := range []string{"a", "b", "c"} {
			if view := b.Completed(sys, id); view.Epoch != 1 {
				b.Errorf("%s completed in epoch %d, want 1", id, view.Epoch)
			}
		}
		if got := b.Meter.Count("received"); got != 24*PartSize {
			b.Errorf("received %d bytes for %d", got, 24*PartSize)
		}
		if left := b.Objects.Uploads(); len(left) > 0 {
			b.Errorf("left behind: %v", left)
		}
	})
}

// TestLooksWhileReloading queries a node that reloads its records after its lease was revoked.
// Records that are not read yet are neither reported as unknown nor omitted.
func TestLooksWhileReloading(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		var slow atomic.Bool
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if slow.Load() && c.Op == storagetest.OpList {
				return storagetest.Fault{Delay: time.Second}
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		slow.Store(true)
		b.revoke()
		refused := false
		for range 60 {
			Settle(time.Second / 2)
			if _, err := sys.Get(b.Context(), "a"); err != nil {
				refused = true
				b.Code(err, errcode.ShuttingDown)
				_, _, err = sys.Create(b.Context(), b.Spec("b"), false)
				b.Code(err, errcode.ShuttingDown)
			}
			if page, err := sys.List(b.Context(), actors.Query{Limit: 10}); err != nil {
				b.Code(err, errcode.ShuttingDown)
			} else if len(page.Transfers) != 1 {
				b.Fatalf("%d transfers are listed, want 1", len(page.Transfers))
			}
		}
		if !refused {
			b.Error("the node did not read its records again")
		}
		Settle(time.Minute)
		b.Get(sys, "a")
	})
}

// TestLeaseWriteLost leaves one lease write without a response for as long as a store may take. The
// next attempt runs in parallel, and nothing stops.
func TestLeaseWriteLost(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]storagetest.Fault{
		"before it arrived": {Kind: storage.ErrUnknown, Delay: 8 * time.Second},
		"and arrives late":  {Delay: 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 60, func(b *Bubble) {
				var armed atomic.Bool
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Name == OwnLease && c.Op == storagetest.OpSwap && armed.CompareAndSwap(true, false) {
						return fault
					}
					return storagetest.Fault{}
				}
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
				sys := b.Node()
				b.Create(sys, b.Spec("a", OneConnection), true)
				Settle(10 * time.Second)
				armed.Store(true)
				if view := b.Completed(sys, "a"); view.Epoch != 1 {
					b.Errorf("it went on in epoch %d: the node had stopped it", view.Epoch)
				}
				if log := strings.Join(b.log.all(), "\n"); strings.Contains(log, "lease renewal is overdue") {
					b.Errorf("one write of the lease got no response: want no late lease, got the log:\n%s", log)
				}
			})
		})
	}
}

// TestLeaseRegainedOnce delays lease writes until another node revokes the lease. When the store
// responds again, the node starts one new incarnation.
func TestLeaseRegainedOnce(t *testing.T) {
	t.Parallel()
	InBubble(t, 60, func(b *Bubble) {
		var away atomic.Bool
		answers := make(chan struct{})
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if away.Load() && c.Name == OwnLease {
				return storagetest.Fault{Until: answers}
			}
			return storagetest.Fault{}
		}
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(10 * time.Second)
		away.Store(true)
		Settle(20 * time.Second)
		b.revoke()
		away.Store(false)
		close(answers)
		Settle(10 * time.Second)
		b.Completed(sys, "a")
		fenced := 0
		for _, line := range b.log.all() {
			if strings.Contains(line, "lease revoked: node was unreachable or failed to renew it") {
				fenced++
			}
		}
		if fenced != 1 {
			b.Errorf("the node stopped its work %d times", fenced)
		}
	})
}

// TestLeaseTaken starts a second process under the same name. The first process stops and reports
// the reason.
func TestLeaseTaken(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		first := b.Node()
		Settle(10 * time.Second)
		second := b.Node()
		select {
		case err := <-first.Failed():
			b.Code(err, errcode.NotOwner)
		case <-time.After(time.Minute):
			b.Fatal("the first process did not notice")
		}
		_, err := first.Get(b.Context(), "a")
		b.Code(err, errcode.ShuttingDown)
		ctx, cancel := context.WithTimeout(b.Context(), 10*time.Second)
		defer cancel()
		if err := first.Stop(ctx); err != nil {
			b.Errorf("it has no lease to release, yet stopping waits for one: %v", err)
		}
		Settle(time.Minute)
		select {
		case err := <-second.Failed():
			b.Errorf("the second process failed: %v", err)
		default:
		}
		b.Create(second, b.Spec("a"), true)
		b.Completed(second, "a")
	})
}

// TestLeaseTakenWhileStopping stops a node whose lease another process has just taken. The node
// notices only when it releases the lease.
func TestLeaseTakenWhileStopping(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		first := b.Node()
		b.Node()
		ctx, cancel := context.WithTimeout(b.Context(), 10*time.Second)
		defer cancel()
		if err := first.Stop(ctx); err != nil {
			b.Errorf("stopping waits for a lease that is another's: %v", err)
		}
	})
}

// TestLeaseReplyLost loses the responses to renewals, so that the node does not know the state of
// its lease. The node reads the lease and keeps running.
func TestLeaseReplyLost(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		var lost atomic.Int32
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			switch {
			case c.Name != OwnLease:
			case c.Op == storagetest.OpSwap && lost.CompareAndSwap(0, 1):
				return storagetest.LostReply()
			case c.Op == storagetest.OpGet && lost.CompareAndSwap(1, 2):
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		Settle(time.Minute)
		if lost.Load() != 2 {
			b.Fatal("no reply was lost")
		}
		select {
		case err := <-sys.Failed():
			b.Fatalf("the node gave up: %v", err)
		default:
		}
		b.Create(sys, b.Spec("a"), true)
		if view := b.Completed(sys, "a"); view.Epoch != 1 {
			b.Errorf("completed in epoch %d, want 1", view.Epoch)
		}
	})
}

func (b *Bubble) lease() *recordpb.Lease {
	b.Helper()
	rec, err := b.Records.Get(b.Context(), OwnLease)
	if err != nil {
		b.Fatal(err)
	}
	var l recordpb.Lease
	if err := proto.Unmarshal(rec.Body, &l); err != nil {
		b.Fatal(err)
	}
	return &l
}

// revoke revokes the lease of n1, as another node would.
func (b *Bubble) revoke() {
	b.Helper()
	rec, err := b.Records.Get(b.Context(), OwnLease)
	if err != nil {
		b.Fatal(err)
	}
	body, err := proto.Marshal(ownership.Revoked(b.lease(), ownership.Nobody, "n9", false))
	if err == nil {
		_, err = b.Records.CompareAndSwap(b.Context(), OwnLease, body, rec.Version)
	}
	if err != nil {
		b.Fatal(err)
	}
}

// TestStopReleases stops a node while transfers run. The node must release its records and its
// lease, and its next incarnation must not fetch stored data again.
func TestStopReleases(t *testing.T) {
	t.Parallel()
	for name, limits := range map[string]backend.Limits{"folder": fileLimits(), "objects": S3Limits()} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 8, func(b *Bubble) {
				b.Objects = actorstest.NewObjects(limits)
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
				Settle(3100 * time.Millisecond)
				commits := b.Objects.Commits()
				began := time.Now()
				if err := sys.Stop(b.Context()); err != nil {
					b.Fatal(err)
				}
				if took := time.Since(began); took > 2*time.Second {
					b.Errorf("stopping took %v", took)
				}
				if !b.lease().Released {
					b.Error("the lease was not released")
				}
				rec, err := b.Records.Get(b.Context(), record.TransferKey("a"))
				if err != nil {
					b.Fatal(err)
				}
				envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) {
					if !env.Owner.Released {
						b.Error("the record was not released")
					}
				})(rec.Body)
				if commits == 0 {
					b.Fatal("nothing was stored before the stop")
				}
				sys = b.Node()
				b.Completed(sys, "a")
				if got := b.Objects.Commits(); got != 8 {
					b.Errorf("%d parts were stored, want each of 8 once", got)
				}
			})
		})
	}
}

// TestStopWhileRenewing ends a node while its lease is being written, and while
// the store refuses to write it for some time.
func TestStopWhileRenewing(t *testing.T) {
	t.Parallel()
	faults := map[string]storagetest.Fault{"slow": {Delay: 900 * time.Millisecond}, "refused": storagetest.Refused()}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				since := time.Now()
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if at := time.Since(since); c.Name == OwnLease && c.Op == storagetest.OpSwap && at < 5*time.Second {
						return fault
					}
					return storagetest.Fault{}
				}
				sys := b.Node()
				Settle(3600 * time.Millisecond)
				ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
				defer cancel()
				if err := sys.Stop(ctx); err != nil {
					b.Fatal(err)
				}
				if !b.lease().Released {
					b.Error("the lease was not released")
				}
				select {
				case err := <-sys.Failed():
					b.Errorf("the node failed: %v", err)
				default:
				}
			})
		})
	}
}

// TestStopTwice: a second Stop does nothing.
func TestStopTwice(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		err := sys.Stop(b.Context())
		b.Code(err, errcode.ShuttingDown)
		_, err = sys.Get(b.Context(), "a")
		b.Code(err, errcode.ShuttingDown)
	})
}

// TestStartGivesUp checks that Start ends with its context if the store does not respond.
func TestStartGivesUp(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if c.Op == storagetest.OpList {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		ctx, cancel := context.WithTimeout(b.Context(), 30*time.Second)
		defer cancel()
		if _, err := b.TryNode(ctx); !errors.Is(err, context.DeadlineExceeded) {
			b.Errorf("error %v, want the context's", err)
		}
		Pass(time.Minute)
	})
}
