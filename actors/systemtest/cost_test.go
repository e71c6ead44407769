package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/costtest"
	"godwit/internal/invariants/invariantstest"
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
