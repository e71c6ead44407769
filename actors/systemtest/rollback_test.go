package systemtest

import (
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
	"godwit/transfer/errcode"
)

// withRollbacks runs a test whose downloads take 8 s, and checks how many rollbacks the node reports. Without
// remote, only the lease can show one.
func withRollbacks(t *testing.T, remote bool, want int, test func(*Bubble)) {
	t.Helper()
	InBubble(t, 8, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		b.Config = func(c *actors.Config) {
			c.StoreOverNetwork = remote
			c.OnRollback = func(string) { b.Meter.Add("rollbacks", 1) }
		}
		test(b)
		Settle(time.Minute)
		if got := b.Meter.Count("rollbacks"); got != want {
			b.Errorf("%d rollbacks were reported, want %d", got, want)
		}
	})
}

func TestDownloadOutlivesARollback(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, lost := range []time.Duration{3 * time.Second, time.Minute} { // the second includes the end
		for _, kept := range []time.Duration{0, 2500 * time.Millisecond} {
			withRollbacks(t, true, 1, func(b *Bubble) {
				sys := b.Node()
				b.Create(sys, b.Spec("a", OneConnection), true)
				Settle(kept)
				restore := b.Records.Snapshot()
				Settle(lost)
				restore()
				Settle(20 * time.Second)
				b.Want(sys, "a", transfer.PhaseCompleted)
				b.CheckResult("a")
			})
		}
	}
}

func TestRollbackAdoptsNoForeignFile(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 1, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(time.Second)
		restore := b.Records.Snapshot()
		b.Completed(sys, "a")
		b.Objects.Publish("/results/a", make([]byte, 8*PartSize))
		restore()
		Settle(time.Minute)
		b.Code(b.Want(sys, "a", transfer.PhaseFailed).State.Err, errcode.DestExists)
	})
}

// TestRollbackMixesNoVersions loses the record of an upload whose parts are from an earlier version of the source.
func TestRollbackMixesNoVersions(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 0, func(b *Bubble) {
		var restore func()
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			if restore == nil {
				restore = b.Records.Snapshot()
			}
			return actorstest.Answer{Rate: PartSize}
		}
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(6500 * time.Millisecond)
		sys.Abandon()
		restore()
		b.Source.Change()
		sys = b.Node()
		Settle(2500 * time.Millisecond)
		sys.Abandon()
		b.Completed(b.Node(), "a")
	})
}

func TestRollbackToBeforeTheFirstLease(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 1, func(b *Bubble) {
		if _, err := record.CheckCluster(b.Context(), b.Records); err != nil {
			b.Fatal(err)
		}
		restore := b.Records.Snapshot()
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		restore()
		Settle(10 * time.Second)
		b.Create(sys, b.Spec("a"), true)
		b.Completed(sys, "a")
	})
}

// TestRollbackBetweenRenewals loses a pause, but no write of the lease. The record says RUNNING, and has no actor.
func TestRollbackBetweenRenewals(t *testing.T) {
	t.Parallel()
	faulttest.Total(t)
	for name, tc := range map[string]struct {
		remote, outage, read bool
		reports              int
	}{
		"found after the outage":  {true, true, false, 1},
		"found by a read":         {true, false, true, 1},
		"found without a request": {true, false, false, 1},
		"found by the shard":      {false, false, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withRollbacks(t, tc.remote, tc.reports, func(b *Bubble) {
				var away atomic.Bool
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Name == OwnLease && away.Swap(false) {
						return storagetest.Refused()
					}
					return storagetest.Fault{}
				}
				sys := b.Node()
				b.Create(sys, b.Spec("a", OneConnection), true)
				Settle(2500 * time.Millisecond)
				restore := b.Records.Snapshot()
				b.Command(sys, "a", transfer.Pause{})
				Settle(time.Millisecond)
				restore()
				away.Store(tc.outage)
				if tc.read {
					_, _ = sys.Get(b.Context(), "a")
				}
				Settle(20 * time.Second)
				b.CheckResult("a")
			})
		})
	}
}

// TestDeletionIsRolledBackBetweenRenewals leaves a record that says RUNNING, and that its shard does not know.
func TestDeletionIsRolledBackBetweenRenewals(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 0, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(2500 * time.Millisecond)
		restore := b.Records.Snapshot()
		b.Command(sys, "a", transfer.Cancel{})
		b.Command(sys, "a", transfer.Purge{})
		Settle(time.Millisecond)
		restore()
		Settle(20 * time.Second)
		b.CheckResult("a")
	})
}

func TestRunningTransferWithoutAnActorIsRestarted(t *testing.T) {
	t.Parallel()
	withRollbacks(t, false, 0, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(2500 * time.Millisecond)
		system := sys.Internals().Actors.System
		system.Root.Stop(system.NewLocalPID(transferActorNames(sys)[0]))
		Settle(20 * time.Second)
		b.CheckResult("a")
	})
}
