package systemtest

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/request"
)

// failWhile makes the source fail with err while the returned flag is set, as it is initially.
func (b *Bubble) failWhile(err errcode.Error) *atomic.Bool {
	var fails atomic.Bool
	fails.Store(true)
	b.Source.Script = func(int, backend.Request) actorstest.Answer {
		if fails.Load() {
			return actorstest.Answer{Err: new(err)}
		}
		return actorstest.Answer{}
	}
	return &fails
}

// awaitRequest returns just after the source's next request.
func (b *Bubble) awaitRequest() {
	for n := len(b.Source.Requests()); len(b.Source.Requests()) == n; {
		Settle(time.Second)
	}
}

func retryForHours(s *request.Spec) { s.RetryFor = 3 * time.Hour }

// In the second hour of an outage, attempts are nine minutes apart and the circuit breaker is open.
func TestWaitingTransferTriesOnWaking(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		asleep time.Duration
		group  string
		want   transfer.Phase
	}{
		"night":           {8 * time.Hour, "", transfer.PhaseCompleted},
		"minute":          {time.Minute, "", transfer.PhaseCompleted},
		"group member":    {8 * time.Hour, "q", transfer.PhaseCompleted},
		"awake":           {0, "", transfer.PhaseQueued},
		"tiny correction": {100 * time.Millisecond, "", transfer.PhaseQueued},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				b.Config = RareRenewals
				step := b.WithClock()
				down := b.failWhile(errcode.Error{Code: errcode.Connect})
				sys := b.Node()
				if _, _, err := sys.CreateGroup(b.Context(), group.Spec{Name: "q", Behavior: group.Serialized}); err != nil {
					b.Fatal(err)
				}
				b.Create(sys, b.Spec("a", retryForHours, OfGroup(c.group)), true)
				Settle(80 * time.Minute)
				b.awaitRequest()
				down.Store(false)
				step(c.asleep)
				Settle(10 * time.Second)
				b.Want(sys, "a", c.want)
			})
		})
	}
}

func TestOutageOutlastsSleepAndShutdown(t *testing.T) {
	t.Parallel()
	const weeks = 14 * 24 * time.Hour
	for _, shutdown := range []bool{false, true} {
		InBubble(t, 1, func(b *Bubble) {
			b.Config = RareRenewals
			step := b.WithClock()
			b.failWhile(errcode.Error{Code: errcode.Connect})
			sys := b.Node()
			b.Create(sys, b.Spec("a", retryForHours), true)
			Settle(2 * time.Hour)
			before := len(b.Source.Requests())
			if shutdown {
				sys.Abandon()
				Settle(weeks)
				sys = b.Node()
			} else {
				step(weeks)
			}
			Settle(10 * time.Second)
			b.Want(sys, "a", transfer.PhaseQueued)
			if n := len(b.Source.Requests()) - before; n != 1 {
				b.Errorf("shutdown %t: %d requests after waking, want 1", shutdown, n)
			}
			if shutdown { // virtual timers cannot follow a stepped clock
				Settle(40 * time.Minute)
				b.Want(sys, "a", transfer.PhaseQueued)
				Settle(40 * time.Minute)
				b.Want(sys, "a", transfer.PhaseFailed)
			}
		})
	}
}

func TestRecordFromUnsetClockIsKept(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	for behind, kept := range map[time.Duration]bool{29 * year: true, year: false} {
		InBubble(t, 1, func(b *Bubble) {
			b.Config = func(c *actors.Config) {
				c.Brief = true
				c.OnDemand = true
			}
			step := b.WithClock()
			b.failWhile(errcode.Error{Code: errcode.Status, Status: 404})
			command := func(do func(*actors.System)) {
				sys := b.Node()
				do(sys)
				Settle(10 * time.Second)
				synctest.Wait()
				if err := sys.Stop(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
			step(-behind)
			command(func(sys *actors.System) { b.Create(sys, b.Spec("a"), true) })
			step(behind)
			command(func(*actors.System) {})
			command(func(sys *actors.System) {
				if _, err := sys.Get(b.Context(), "a"); (err == nil) != kept {
					b.Errorf("the clock was behind by %s: got %v, want kept: %t", behind, err, kept)
				}
			})
		})
	}
}

func TestWastefulTransferTriesOnAnotherNetwork(t *testing.T) {
	t.Parallel()
	home := []netip.Prefix{netip.MustParsePrefix("192.0.2.1/32")}
	office := []netip.Prefix{netip.MustParsePrefix("198.51.100.1/32")}
	for name, c := range map[string]struct {
		network []netip.Prefix
		want    transfer.Phase
	}{
		"same":  {home, transfer.PhaseQueued},
		"other": {office, transfer.PhaseCompleted},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				var network atomic.Value
				network.Store(home)
				b.Config = func(c *actors.Config) {
					RareRenewals(c)
					c.Links = actors.NewLinks()
					c.Links.Networks = func() []netip.Prefix { return network.Load().([]netip.Prefix) }
				}
				step := b.WithClock()
				b.Source = actorstest.NewSource(t, 256<<10)
				var repaired atomic.Bool
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					if repaired.Load() {
						return actorstest.Answer{}
					}
					return actorstest.Answer{NoRanges: true, Cut: 192 << 10}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.RetryFor = request.BackgroundRetryFor }), true)
				Settle(45 * time.Minute) // the next attempt is about 20 minutes away
				repaired.Store(true)
				network.Store([]netip.Prefix{})
				Settle(time.Minute)
				step(time.Minute)
				network.Store(c.network)
				Settle(time.Minute)
				b.Want(sys, "a", c.want)
			})
		})
	}
}
