package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/request"
)

// silent is the response of a server that accepts a request and never responds.
var silent = actorstest.Answer{Delay: 24 * time.Hour}

// killer is a channel through which a transfer asks the test to kill its node.
type killer chan struct{}

func (k killer) kill() {
	select {
	case k <- struct{}{}:
	default:
	}
}

// restartUntilStable restarts the node after each kill, until it survives two minutes.
func (k killer) restartUntilStable(b *Bubble, sys *actors.System) (_ *actors.System, deaths int) {
	b.Helper()
	for ; deaths < 20; deaths++ {
		select {
		case <-k:
			Settle(time.Millisecond)
			sys.Abandon()
			sys = b.Node()
		case <-time.After(2 * time.Minute):
			return sys, deaths
		}
	}
	b.Fatal("the node keeps dying")
	return nil, 0
}

func (b *Bubble) suspicion(id string) transfer.Suspicion {
	b.Helper()
	rec, err := (&record.Store{Records: b.Records, Sealer: actorstest.Sealer{}}).Read(b.Context(), id)
	if err != nil {
		b.Fatal(err)
	}
	return rec.State().Suspicion
}

// makeSuspects kills the node until its running transfers are suspected of causing the crashes, and
// returns the restarted node.
func (b *Bubble) makeSuspects(sys *actors.System) *actors.System {
	for range 3 {
		Settle(time.Second)
		sys.Abandon()
		sys = b.Node()
	}
	Settle(time.Second)
	return sys
}

// TestKillerIsQuarantined runs eight transfers, one of which crashes every node that runs it. Only
// that transfer may fail, although none of the others makes progress in the meantime.
func TestKillerIsQuarantined(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		k := make(killer, 1)
		var fixed atomic.Bool
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if fixed.Load() {
				return actorstest.Answer{}
			}
			if strings.HasSuffix(req.URL, "/guilty") {
				k.kill()
			}
			return actorstest.Answer{Delay: 3 * time.Minute}
		}
		b.Config = RareRenewals
		sys := b.Node()
		for i := range 7 {
			b.Create(sys, b.Spec(fmt.Sprint("innocent-", i), OneConnection), true)
		}
		b.Create(sys, b.Spec("guilty"), true)
		sys, deaths := k.restartUntilStable(b, sys)
		if err := b.Want(sys, "guilty", transfer.PhaseFailed).State.Err; err.Code != errcode.Quarantined || deaths != 6 {
			b.Errorf("after %d deaths: %v", deaths, err)
		}
		fixed.Store(true)
		for i := range 7 {
			b.Completed(sys, fmt.Sprint("innocent-", i))
		}
		b.Command(sys, "guilty", transfer.Retry{})
		b.Completed(sys, "guilty")
	})
}

// TestKillerKeepsItsData checks that a transfer that crashes its node at a later step is
// quarantined too, even if its cleanup repeats that step. A retry must not fetch the stored parts
// again.
func TestKillerKeepsItsData(t *testing.T) {
	t.Parallel()
	for _, op := range []storagetest.Op{storagetest.OpBegin, storagetest.OpReadBack, storagetest.OpComplete} {
		t.Run(string(op), func(t *testing.T) {
			InBubble(t, 4, func(b *Bubble) {
				k := make(killer, 1)
				var fixed atomic.Bool
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Op != op || fixed.Load() {
						return storagetest.Fault{}
					}
					k.kill()
					return storagetest.Fault{Delay: time.Hour}
				}
				b.Config = RareRenewals
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.WantSHA256 = true }), true)
				sys, _ = k.restartUntilStable(b, sys)
				b.Code(b.Want(sys, "a", transfer.PhaseFailed).State.Err, errcode.Quarantined)
				fixed.Store(true)
				received := b.Meter.Count("received")
				b.Command(sys, "a", transfer.Retry{})
				b.Completed(sys, "a")
				if again := b.Meter.Count("received") - received; again > 0 && op != storagetest.OpBegin {
					b.Errorf("%d bytes were fetched again", again)
				}
			})
		})
	}
}

// TestKilledNodesQuarantineNothing checks that transfers without progress still finish, no matter
// how often or at what interval their node is killed.
func TestKilledNodesQuarantineNothing(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, interval := range []time.Duration{time.Millisecond, 4 * time.Second, 9900 * time.Millisecond, 13 * time.Second} {
		t.Run(interval.String(), func(t *testing.T) {
			InBubble(t, 2, func(b *Bubble) {
				var fixed atomic.Bool
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					if fixed.Load() {
						return actorstest.Answer{}
					}
					return silent
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a"), true)
				for range 12 {
					Settle(interval)
					sys.Abandon()
					sys = b.Node()
				}
				fixed.Store(true)
				sys.Abandon()
				b.Completed(b.Node(), "a")
			})
		})
	}
}

// TestProgressClearsSuspicion: a transfer whose node dies after every part is never delayed.
func TestProgressClearsSuspicion(t *testing.T) {
	t.Parallel()
	InBubble(t, 12, func(b *Bubble) {
		b.Objects = actorstest.NewObjects(S3Limits()) // progress is rarely recorded
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		for range 8 {
			Settle(1500 * time.Millisecond)
			b.Want(sys, "a", transfer.PhaseRunning)
			sys.Abandon()
			sys = b.Node()
		}
		b.Completed(sys, "a")
	})
}

// TestOrderlyEndsAreNoDeaths checks that neither a graceful stop nor a lost lease causes a transfer
// to be suspected of crashing its node.
func TestOrderlyEndsAreNoDeaths(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return silent }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		for range 4 {
			Settle(time.Second)
			if err := sys.Stop(b.Context()); err != nil {
				b.Fatal(err)
			}
			sys = b.Node()
		}
		Settle(time.Second)
		if s := b.suspicion("a"); s.Deaths != 0 {
			b.Errorf("after graceful stops: %+v", s)
		}
		epoch := b.Get(sys, "a").Epoch
		for range 4 {
			b.revoke()
			Settle(3 * time.Second)
		}
		s := b.suspicion("a")
		claims := b.Get(sys, "a").Epoch - epoch
		if s.Deaths > 1 || claims != 4 {
			b.Errorf("after %d lost leases: %+v", claims, s)
		}
	})
}

// TestSuspectsTakeTurns checks that transfers suspected of crashing their node run one at a time. A
// waiting suspect reports why it waits, and gives up its slot if it is paused meanwhile.
func TestSuspectsTakeTurns(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if strings.HasSuffix(req.URL, "/new") {
				return actorstest.Answer{}
			}
			return silent
		}
		b.Config = func(c *actors.Config) { c.Slots = 2 }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		b.Create(sys, b.Spec("b"), true)
		sys = b.makeSuspects(sys)
		first := "a"
		second := "b"
		if b.suspicion("b").OnTrial {
			first = "b"
			second = "a"
		}
		view, reasons, err := sys.Explain(b.Context(), second)
		if err != nil || view.State.Phase != transfer.PhaseQueued || !strings.Contains(strings.Join(reasons, " "), "one at a time") {
			b.Fatalf("the second suspect: %q, %v", reasons, err)
		}
		b.Command(sys, second, transfer.Pause{})
		b.Create(sys, b.Spec("new"), true)
		b.Completed(sys, "new")
		b.Command(sys, second, transfer.Resume{})
		Settle(time.Second)
		b.Want(sys, second, transfer.PhaseQueued)
		Settle(transfer.TrialTime)
		b.Want(sys, first, transfer.PhaseRunning)
		b.Want(sys, second, transfer.PhaseRunning)
		if s := b.suspicion(first); s.Deaths != 0 || s.OnTrial {
			b.Errorf("after a survived trial: %+v", s)
		}
	})
}

// TestKillerInGroup: a serialized group continues after its member was quarantined.
func TestKillerInGroup(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		k := make(killer, 1)
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if strings.HasSuffix(req.URL, "/guilty") {
				k.kill()
				return silent
			}
			return actorstest.Answer{}
		}
		b.Config = RareRenewals
		sys := b.Node()
		if _, _, err := sys.CreateGroup(b.Context(), group.Spec{Name: "g", Behavior: group.Serialized}); err != nil {
			b.Fatal(err)
		}
		for _, id := range []string{"guilty", "next"} {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Group = "g" }), true)
		}
		sys, _ = k.restartUntilStable(b, sys)
		b.Code(b.Want(sys, "guilty", transfer.PhaseFailed).State.Err, errcode.Quarantined)
		b.Completed(sys, "next")
	})
}
