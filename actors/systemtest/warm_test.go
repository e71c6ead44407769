package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

// createWarmSet creates the set "w" of some files of the source.
func (b *Bubble) createWarmSet(sys *actors.System, spec warm.Spec, names ...string) {
	b.Helper()
	spec.Name = "w"
	spec.Download = request.Spec{Destination: place.EndAt(Dest("")), Size: content.UnknownSize, Retries: 5}
	for _, name := range names {
		spec.List = fmt.Appendf(spec.List, "https://%[1]s.example/%[1]s\n", name)
	}
	if _, _, err := sys.CreateWarmSet(b.Context(), spec, true, ""); err != nil {
		b.Fatal(err)
	}
}

func (b *Bubble) warmSet(sys *actors.System) warm.State {
	b.Helper()
	s, err := sys.WarmSet(b.Context(), "w")
	if err != nil {
		b.Fatal(err)
	}
	return s
}

// hangWhile makes the file "slow" hang while the flag is set.
func (b *Bubble) hangWhile(hangs *atomic.Bool) {
	b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
		if hangs.Load() && strings.HasSuffix(req.URL, "/slow") {
			return actorstest.Answer{Delay: 10 * time.Minute}
		}
		return actorstest.Answer{}
	}
}

func TestIdleWarmSetWaitsWithoutTheStore(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		var calls atomic.Int64
		b.Config = RareRenewals
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if strings.HasPrefix(c.Name, record.WarmPrefix) {
				faulttest.Hit(t)
				calls.Add(1)
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.createWarmSet(sys, warm.Spec{Every: time.Hour}, "a")
		Settle(5 * time.Second)
		sys.Abandon()
		b.Node()
		Settle(5 * time.Second)
		calls.Store(0)
		b.Source.Change()
		Settle(59 * time.Minute)
		if n := calls.Load(); n > 0 {
			t.Errorf("%d requests to the store between two runs", n)
		}
		Settle(time.Minute)
		b.CheckResult("a")
	})
}

func TestCommandDoesNotRunWarmSets(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys := b.Node()
		b.createWarmSet(sys, warm.Spec{Every: time.Minute}, "a")
		Settle(5 * time.Second)
		before := b.warmSet(sys)
		sys.Abandon()
		b.Config = func(c *actors.Config) { c.OnDemand = true }
		sys = b.Node()
		Settle(2 * time.Minute)
		if after := b.warmSet(sys); after.Run != before.Run {
			t.Errorf("the run %s has begun", after.Run)
		}
	})
}

func TestWarmSetRestartsAfterAPanic(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = func(n int, _ backend.Request) actorstest.Answer {
			if n == 1 {
				return actorstest.Answer{Panic: "while asking for the size"}
			}
			return actorstest.Answer{}
		}
		sys := b.Node()
		b.createWarmSet(sys, warm.Spec{MaxBytes: 1 << 30}, "a")
		Settle(time.Minute)
		b.CheckResult("a")
		if s := b.warmSet(sys); s.Running || s.Succeeded.IsZero() {
			t.Errorf("a minute after the panic the set is %+v, want a run that has ended and succeeded", s)
		}
	})
}

// crashInRun starts a run of a warm set and kills the node at its n-th write to a store. The run
// replaces an old version, and one of its downloads hangs. crashInRun returns false if the run
// makes fewer than n writes.
func (b *Bubble) crashInRun(n int64, hangs *atomic.Bool) bool {
	var left atomic.Int64
	left.Store(1 << 40)
	b.hangWhile(hangs)
	b.Hook = func(c storagetest.Call) storagetest.Fault {
		changes := []storagetest.Op{storagetest.OpCreate, storagetest.OpSwap, storagetest.OpPut, storagetest.OpRemove}
		if slices.Contains(changes, c.Op) && !strings.HasPrefix(c.Name, actors.LeasePrefix) && left.Add(-1) < 0 {
			return storagetest.Fault{Delay: time.Hour, Kind: storagetest.Refused().Kind}
		}
		return storagetest.Fault{}
	}
	sys := b.Node()
	for bound := range int64(2) {
		b.Source.Change()
		b.createWarmSet(sys, warm.Spec{Keep: 2, MaxBytes: bound << 30}, "a")
		Settle(3 * time.Second)
	}
	b.Source.Change()
	hangs.Store(true)
	left.Store(n + 1)
	b.createWarmSet(sys, warm.Spec{Keep: 2}, "a", "slow")
	Settle(4 * time.Second)
	for _, item := range b.warmSet(sys).Items {
		for _, v := range item.Versions {
			if b.Objects.Result(strings.TrimPrefix(v.Destination, "file://")) == nil {
				b.Errorf("%s was removed while the record names it", v.Destination)
			}
		}
	}
	crashed := left.Load() < 0
	sys.Abandon()
	b.Hook = nil
	return crashed
}

// wantNothingOpen fails the test if a transfer or a completion group has not ended.
func (b *Bubble) wantNothingOpen(sys *actors.System) {
	b.Helper()
	keys, err := b.Records.List(b.Context(), "shards/", "", 1000)
	if err != nil {
		b.Fatal(err)
	}
	transfers, entities := record.SplitKeys(keys)
	for _, id := range transfers {
		if phase := b.Get(sys, id).State.Phase; phase != transfer.PhaseCompleted && phase != transfer.PhaseCanceled {
			b.Errorf("%s is %s", id, phase)
		}
	}
	for _, at := range entities {
		if group, err := sys.Completion(b.Context(), at.ID); err != nil || group.State.Finished.IsZero() {
			b.Errorf("%s is %s, %v", at, group.State.Phase, err)
		}
	}
}

func TestInterruptedWarmRunLeavesNothing(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	faulttest.Total(t)
	for n, crashed := int64(0), true; crashed && !t.Failed(); n++ {
		remove := n%2 == 1
		InBubble(t, 1, func(b *Bubble) {
			var hangs atomic.Bool
			crashed = b.crashInRun(n/2, &hangs)
			hangs.Store(remove)
			sys := b.Node()
			if remove {
				if err := sys.DeleteWarmSet(b.Context(), "w"); err != nil {
					b.Fatal(err)
				}
			}
			Settle(time.Minute)
			b.wantNothingOpen(sys)
			files := b.Objects.Published("/results/")
			if remove {
				_, err := sys.WarmSet(b.Context(), "w")
				b.Code(err, errcode.WarmNotFound)
				if len(files) != 2 {
					b.Errorf("crash %d: two versions should stay: %q", n/2, files)
				}
			} else if s := b.warmSet(sys); !s.Succeeded.Equal(s.Started) || len(s.Obsolete) > 0 || len(files) != 3 {
				b.Errorf("crash %d: files %q, first item %s (%v)\n%s", n/2, files, s.Items[0].Outcome, s.Items[0].Err, strings.Join(b.log.all(), "\n"))
			}
		})
	}
}

func TestQuotaOfAWarmSetIsNamed(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Config = func(c *actors.Config) { c.Namespaces = &namespace.Fixed{{Name: namespace.Default, MaxRunning: 1}} }
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 1024} }
		sys := b.Node()
		b.createWarmSet(sys, warm.Spec{}, strings.Split("abcdefghijkl", "")...)
		Settle(5 * time.Second)
		set := b.warmSet(sys)
		limits := sys.WarmLimits(b.Context(), &set)
		b.WantLimit(slices.DeleteFunc(limits, func(s string) bool { return strings.Contains(s, "speed") }), "--max-running 1")
	})
}
