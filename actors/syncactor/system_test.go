package syncactor_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// startSync creates the sync of the fixture, or finds it, and starts or resumes a run.
func (f *batchFixture) startSync(sys *actors.System) (*syncs.State, error) {
	ctx, cancel := context.WithTimeout(f.Context(), 15*time.Second)
	defer cancel()
	spec := f.settings
	return sys.Syncs().Create(ctx, &spec, true, true)
}

func (f *batchFixture) mustSync(state *syncs.State, err error) *syncs.State {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
	return state
}

// awaitRun waits until the last run has ended with a status.
func (f *batchFixture) awaitRun(sys *actors.System, want syncs.Status) *syncs.Run {
	f.Helper()
	for end := time.Now().Add(10 * time.Minute); ; systemtest.Settle(time.Second) {
		state := f.mustSync(sys.Syncs().Get(f.Context(), "s"))
		run := state.Last()
		if (run != nil && run.Status.Ended() && !state.Queued) || time.Now().After(end) {
			if run == nil || run.Status != want {
				f.Fatalf("the run is %+v, want %s", run, want)
			}
			return run
		}
	}
}

func (f *batchFixture) runSync(sys *actors.System, want syncs.Status) *syncs.Run {
	f.Helper()
	f.mustSync(f.startSync(sys))
	return f.awaitRun(sys, want)
}

func (f *batchFixture) wantEqualFolders() {
	f.Helper()
	from, _ := os.ReadDir(f.from)
	if to, _ := os.ReadDir(f.to); len(from) != len(to) {
		f.Fatalf("the source has %v, the destination %v", from, to)
	}
	for _, file := range from {
		want, _ := os.ReadFile(filepath.Join(f.from, file.Name()))
		if got, err := os.ReadFile(filepath.Join(f.to, file.Name())); err != nil || !bytes.Equal(got, want) {
			f.Fatalf("%s differs: %v", file.Name(), err)
		}
	}
}

// wantNoTrace deletes the sync, and checks that no record and no page is left.
func (f *batchFixture) wantNoTrace(sys *actors.System) {
	f.Helper()
	if err := sys.Syncs().Delete(f.Context(), "s"); err != nil {
		f.Fatal(err)
	}
	systemtest.Settle(time.Minute)
	for _, prefix := range []string{"shards/", "pages/"} {
		if keys, err := f.Records.List(f.Context(), prefix, "", 10); err != nil || len(keys) > 0 {
			f.Errorf("left: %v, %v", keys, err)
		}
	}
}

// The node is killed during each write in turn, both before and after the write takes effect.
func TestSyncSurvivesCrashAtEveryWrite(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	faulttest.Total(t)
	for crashed, n := true, 0; crashed && !t.Failed(); n++ {
		systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
			f := newBatchFixture(b, 0)
			writes := 0
			reached := atomic.Bool{}
			b.Hook = func(c storagetest.Call) storagetest.Fault {
				if reached.Load() {
					return storagetest.Fault{Delay: time.Hour}
				}
				if isBatchWrite(c) {
					writes++
					if writes > n/2 {
						b.Logf("crash %d at %s %s", n, c.Op, c.Name)
						reached.Store(true)
						return storagetest.Fault{Kind: storage.ErrUnknown, Executed: n%2 == 1}
					}
				}
				return storagetest.Fault{}
			}
			f.write(f.from, "f", 2, 10)
			f.write(f.to, "extra", 1, 10)
			sys := b.Node()
			_, _ = f.startSync(sys)
			systemtest.Settle(5 * time.Second)
			crashed = reached.Load()
			sys.Abandon()
			b.Hook = nil
			sys = b.Node()
			if _, err := sys.Syncs().Get(b.Context(), "s"); err != nil {
				f.mustSync(f.startSync(sys))
			}
			run := f.awaitRun(sys, syncs.StatusSucceeded)
			if done := run.Counts.Done; run.Number != 1 || done[plan.New].Files != 2 || done[plan.Deleted].Files != 1 {
				b.Errorf("run %d has the counts %+v", run.Number, run.Counts)
			}
			f.wantEqualFolders()
			f.wantNoTrace(sys)
		})
	}
}

// published counts the files at the destination that are not temporary.
func (f *batchFixture) published() (n int) {
	names, _ := os.ReadDir(f.to)
	for _, file := range names {
		if !strings.HasPrefix(file.Name(), ".") {
			n++
		}
	}
	return n
}

func TestSyncOfKilledCommandWaitsForTheCommand(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newBatchFixture(b, 1024)
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.OnDemand = true
		}
		f.write(f.from, "f", 20, 1000)
		sys := b.Node()
		f.mustSync(f.startSync(sys))
		systemtest.Settle(5 * time.Second)
		sys.Abandon()
		sys = b.Node()
		before := f.published()
		systemtest.Settle(5 * time.Minute)
		if before == 20 || f.published() != before {
			b.Fatalf("%d files at the start of an unrelated command, %d later", before, f.published())
		}
		f.write(f.from, "since the kill", 1, 10)
		own := f.runSync(sys, syncs.StatusSucceeded)
		if first := f.mustSync(sys.Syncs().Get(b.Context(), "s")).Numbered(1); first.Counts.Done[plan.New].Files != 20 || own.Number != 2 {
			b.Errorf("the first run has %+v, and the last run is %d; want the first to resume, and one to follow", first.Counts, own.Number)
		}
		f.wantEqualFolders()
	})
}

func TestSyncContinuesOnAnotherNode(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		f := newBatchFixture(c.Bubble, 1024)
		f.write(f.from, "f", 20, 1000)
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Start(name)
		}
		systemtest.Settle(5 * time.Second)
		node := f.mustSync(f.startSync(c.Any(0))).Node
		systemtest.Settle(5 * time.Second)
		c.Kill(node, true)
		systemtest.Settle(15 * time.Second)
		if run := f.awaitRun(c.Any(0), syncs.StatusSucceeded); run.Number != 1 || run.Counts.Done[plan.New].Files != 20 {
			c.Errorf("run %d has the counts %+v", run.Number, run.Counts)
		}
		f.wantEqualFolders()
		f.wantNoTrace(c.Any(1))
		if _, err := c.Any(0).Syncs().Get(c.Context(), "s"); err == nil || backend.AsError(err).Code != errcode.SyncNotFound {
			c.Errorf("after the deletion: %v", err)
		}
	})
}

func TestSyncExplainsThatItCannotReachABatch(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		f := newBatchFixture(c.Bubble, 0)
		f.write(f.from, "f", 101, 1)
		c.Start("n1")
		c.Start("n2")
		systemtest.Settle(5 * time.Second)
		sys := c.Systems[f.mustSync(c.Any(0).Syncs().Create(c.Context(), &f.settings, false, false)).Node]
		c.Refused.Set(func(_, kind string) bool { return kind == "entity" })
		f.mustSync(f.startSync(sys))
		systemtest.Settle(time.Minute)
		run := f.mustSync(sys.Syncs().Get(c.Context(), "s")).Last()
		if run.Status != syncs.StatusRunning || !strings.HasPrefix(run.Reason, "cannot reach batch: owner node n") {
			c.Errorf("the run is %s: %q", run.Status, run.Reason)
		}
		c.Refused.Set(nil)
		f.awaitRun(sys, syncs.StatusSucceeded)
	})
}

func TestSlowRemovalOfASyncSaysSo(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		slowPages := storagetest.NewFaults(t, func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpDelete && strings.HasPrefix(call.Name, "pages/") {
				return storagetest.Fault{Delay: time.Minute}
			}
			return storagetest.Fault{}
		})
		f := newBatchFixture(c.Bubble, 1024)
		c.Config = func(cfg *actors.Config) {
			cfg.Backends = f.backends
			cfg.Pages = slowPages.Records(cfg.Records)
		}
		f.write(f.from, "f", 20, 1000)
		c.Start("n1")
		f.mustSync(f.startSync(c.Any(0)))
		systemtest.Settle(5 * time.Second)
		if err := c.Any(0).Syncs().Delete(c.Context(), "s"); !errcode.Has(err, errcode.State) || !strings.Contains(err.Error(), "is stopped and will be removed") {
			c.Errorf("the removal returns %v", err)
		}
		systemtest.Settle(5 * time.Minute)
		if _, err := c.Any(0).Syncs().Get(c.Context(), "s"); !errcode.Has(err, errcode.SyncNotFound) {
			c.Errorf("after the cleanup: %v", err)
		}
	})
}

func TestSlowSyncDoesNotBlockOtherSyncs(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		quick := newBatchFixture(b, 0)
		slow := newBatchFixture(b, 1024)
		buffers := backend.NewBufferPool(4 << 20)
		b.Config = func(c *actors.Config) {
			c.Backends = slow.backends
			c.Buffers = buffers
		}
		slow.settings.Name = "slow"
		slow.write(slow.from, "f", 6, 1<<20)
		quick.write(quick.from, "f", 3, 300<<10)
		quick.write(quick.from, "too large for the budget", 1, 2<<20)
		sys := b.Node()
		slow.mustSync(slow.startSync(sys))
		systemtest.Settle(5 * time.Second)
		if buffers.InUse() == 0 {
			b.Fatal("the slow sync holds none of the node's memory")
		}
		quick.runSync(sys, syncs.StatusSucceeded)
		quick.wantEqualFolders()
		if copied, _ := os.ReadDir(slow.to); len(copied) > 0 {
			b.Errorf("the other sync has waited for %v", copied)
		}
	})
}

func TestRateLimitLeavesConnectionsToOtherSyncs(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		quick := newBatchFixture(b, 0)
		slow := newBatchFixture(b, 10<<10)
		slow.settings.Name = "slow"
		slow.write(slow.from, "f", 64, 20<<10)
		quick.write(quick.from, "f", 1, 10)
		sys := b.Node()
		slow.mustSync(slow.startSync(sys))
		systemtest.Settle(3 * time.Second)
		quick.mustSync(quick.startSync(sys))
		systemtest.Settle(5 * time.Second)
		quick.wantEqualFolders()
	})
}

// TestCostOfASyncRun bounds the requests to the state store, apart from the node's lease, for a
// scheduled run that finds no change. The manual has the figures.
func TestCostOfASyncRun(t *testing.T) {
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		var requests atomic.Int64
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			free := c.Op == storagetest.OpDelete
			if !free && !strings.HasPrefix(c.Name, ownership.LeasePrefix) {
				faulttest.Hit(t)
				requests.Add(1)
			}
			return storagetest.Fault{}
		}
		f := newBatchFixture(b, 0)
		f.write(f.from, "f", 1, 1)
		f.settings.Every = time.Minute
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.StoreOverNetwork = true
		}
		sys := b.Node()
		f.mustSync(f.startSync(sys))
		systemtest.Settle(50 * time.Second)
		requests.Store(0)
		systemtest.Settle(time.Minute)
		n := requests.Load()
		if run := f.awaitRun(sys, syncs.StatusSucceeded); run.Number != 2 || n > 15 {
			b.Errorf("run %d took %d requests", run.Number, n)
		}
	})
}
