package systemtest

import (
	"net/http"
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
	"godwit/transfer/syncs"
)

// withRollbacks runs a test whose downloads take 8 s, and checks how many rollbacks the node reports. Without
// remote, only the lease can show one.
func withRollbacks(t *testing.T, remote bool, want int, test func(*bubble)) {
	t.Helper()
	inBubble(t, 8, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		b.config = func(c *actors.Config) {
			c.StoreOverNetwork = remote
			c.OnRollback = func(string) { b.meter.add("rollbacks", 1) }
		}
		test(b)
		settle(time.Minute)
		if got := b.meter.count("rollbacks"); got != want {
			b.Errorf("%d rollbacks were reported, want %d", got, want)
		}
	})
}

func TestDownloadOutlivesARollback(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, lost := range []time.Duration{3 * time.Second, time.Minute} { // the second includes the end
		for _, kept := range []time.Duration{0, 2500 * time.Millisecond} {
			withRollbacks(t, true, 1, func(b *bubble) {
				sys := b.node()
				b.create(sys, b.spec("a", oneConnection), true)
				settle(kept)
				restore := b.records.Snapshot()
				settle(lost)
				restore()
				settle(20 * time.Second)
				b.want(sys, "a", transfer.PhaseCompleted)
				b.checkResult("a")
			})
		}
	}
}

func TestRollbackAdoptsNoForeignFile(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 1, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a", oneConnection), true)
		settle(time.Second)
		restore := b.records.Snapshot()
		b.completed(sys, "a")
		b.objects.Publish("/results/a", make([]byte, 8*partSize))
		restore()
		settle(time.Minute)
		b.code(b.want(sys, "a", transfer.PhaseFailed).State.Err, errcode.DestExists)
	})
}

// TestRollbackMixesNoVersions loses the record of an upload whose parts are from an earlier version of the source.
func TestRollbackMixesNoVersions(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 0, func(b *bubble) {
		var restore func()
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			if restore == nil {
				restore = b.records.Snapshot()
			}
			return actorstest.Answer{Rate: partSize}
		}
		sys := b.node()
		b.create(sys, b.spec("a", oneConnection), true)
		settle(6500 * time.Millisecond)
		sys.Abandon()
		restore()
		b.source.Change()
		sys = b.node()
		settle(2500 * time.Millisecond)
		sys.Abandon()
		b.completed(b.node(), "a")
	})
}

func TestRollbackToBeforeTheFirstLease(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 1, func(b *bubble) {
		if _, err := record.CheckCluster(b.Context(), b.records); err != nil {
			b.Fatal(err)
		}
		restore := b.records.Snapshot()
		sys := b.node()
		b.create(sys, b.spec("a"), false)
		restore()
		settle(10 * time.Second)
		b.create(sys, b.spec("a"), true)
		b.completed(sys, "a")
	})
}

// TestRollbackBetweenRenewals loses a pause, but no write of the lease. The record says RUNNING, and has no actor.
func TestRollbackBetweenRenewals(t *testing.T) {
	t.Parallel()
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
			withRollbacks(t, tc.remote, tc.reports, func(b *bubble) {
				var away atomic.Bool
				b.hook = func(c storagetest.Call) storagetest.Fault {
					if c.Name == ownLease && away.Swap(false) {
						return storagetest.Refused()
					}
					return storagetest.Fault{}
				}
				sys := b.node()
				b.create(sys, b.spec("a", oneConnection), true)
				settle(2500 * time.Millisecond)
				restore := b.records.Snapshot()
				b.command(sys, "a", transfer.Pause{})
				settle(time.Millisecond)
				restore()
				away.Store(tc.outage)
				if tc.read {
					_, _ = sys.Get(b.Context(), "a")
				}
				settle(20 * time.Second)
				b.checkResult("a")
			})
		})
	}
}

// TestDeletionIsRolledBackBetweenRenewals leaves a record that says RUNNING, and that its shard does not know.
func TestDeletionIsRolledBackBetweenRenewals(t *testing.T) {
	t.Parallel()
	withRollbacks(t, true, 0, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a", oneConnection), true)
		settle(2500 * time.Millisecond)
		restore := b.records.Snapshot()
		b.command(sys, "a", transfer.Cancel{})
		b.command(sys, "a", transfer.Purge{})
		settle(time.Millisecond)
		restore()
		settle(20 * time.Second)
		b.checkResult("a")
	})
}

// TestInboxOutlivesARollback loses a whole run whose event was not delivered. The next event would make the
// recipient destroy the only copies.
func TestInboxOutlivesARollback(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.failsOver = true
		in.sweeps = true
		in.status = http.StatusServiceUnavailable
		in.start()
		restore := in.records.Snapshot()
		in.put("a", "b")
		in.want(in.request(), syncs.StatusSucceeded, "", "")
		restore()
		in.change(func() { in.status = http.StatusOK })
		in.put("c")
		settle(10 * time.Second)
		in.want(in.request(), syncs.StatusSucceeded, "", "a b c")
		if len(in.taken) != 3 {
			t.Errorf("the recipient has only %v", in.taken)
		}
	})
}

func TestRunningTransferWithoutAnActorIsRestarted(t *testing.T) {
	t.Parallel()
	withRollbacks(t, false, 0, func(b *bubble) {
		sys := b.node()
		b.create(sys, b.spec("a", oneConnection), true)
		settle(2500 * time.Millisecond)
		system := sys.Internals().Actors.System
		system.Root.Stop(system.NewLocalPID(transferActorNames(sys)[0]))
		settle(20 * time.Second)
		b.checkResult("a")
	})
}
