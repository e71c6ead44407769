package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/ownership"
	"godwit/internal/costtest"
	"godwit/internal/invariants/invariantstest"
	"godwit/storage/storagetest"
	"godwit/transfer/syncs"
)

// TestCostOfSmallDownload bounds what the engine spends on each small file, from its creation to its
// end. The allocations include those of the stores and the source in memory.
func TestCostOfSmallDownload(t *testing.T) {
	invariantstest.TurnOff(t)
	InBubble(t, 1, func(b *Bubble) {
		const files = 100
		counts := countRequests(b)
		b.Source = actorstest.NewSource(100)
		sys := b.Node()
		download := func(id string) {
			b.Create(sys, b.Spec(id), true)
			Settle(time.Millisecond)
		}
		download("first")
		before := costtest.Allocated()
		for i := range files {
			download(fmt.Sprint(i))
		}
		costtest.Allocated().Since(before).Check(b.T, files, costtest.Allocations{Count: 480, Bytes: 66 << 10})
		requests := len(b.Source.Requests())
		writes := counts.writes.Load()
		reads := counts.reads.Load()
		if writes != 3*(files+1) || reads != 0 || requests != files+1 {
			b.Errorf("%d files took %d writes and %d reads of records, and %d requests", files+1, writes, reads, requests)
		}
		for i := range files {
			b.Completed(sys, fmt.Sprint(i))
		}
	})
}

// TestCostOfASyncRun bounds the requests to the state store, apart from the node's lease, for a
// scheduled run that finds no change. The manual has the figures.
func TestCostOfASyncRun(t *testing.T) {
	InBubble(t, 1, func(b *Bubble) {
		var requests atomic.Int64
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			free := c.Op == storagetest.OpDelete
			if !free && !strings.HasPrefix(c.Name, ownership.LeasePrefix) {
				requests.Add(1)
			}
			return storagetest.Fault{}
		}
		f := newBatchFixture(b, 0)
		f.write(f.from, "f", 1, 1)
		f.settings.Every = time.Minute
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			storeOverNetwork(c)
		}
		sys := b.Node()
		f.mustSync(f.startSync(sys))
		Settle(50 * time.Second)
		requests.Store(0)
		Settle(time.Minute)
		n := requests.Load()
		if run := f.awaitRun(sys, syncs.StatusSucceeded); run.Number != 2 || n > 15 {
			b.Errorf("run %d took %d requests", run.Number, n)
		}
	})
}
