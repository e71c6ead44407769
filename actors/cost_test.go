package actors_test

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/costtest"
)

// TestCostOfSmallDownload bounds what the engine spends on each small file, from its creation to its
// end. The allocations include those of the stores and the source in memory.
func TestCostOfSmallDownload(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		const files = 100
		counts := countRequests(b)
		b.source = actorstest.NewSource(100)
		sys := b.node()
		download := func(id string) {
			b.create(sys, b.spec(id), true)
			settle(time.Millisecond)
		}
		download("first")
		before := costtest.Allocated()
		for i := range files {
			download(fmt.Sprint(i))
		}
		costtest.Allocated().Since(before).Check(b.T, files, costtest.Allocations{Count: 570, Bytes: 76 << 10})
		requests := len(b.source.Requests())
		writes := counts.writes.Load()
		reads := counts.reads.Load()
		if writes != 3*(files+1) || reads != 0 || requests != files+1 {
			b.Errorf("%d files took %d writes and %d reads of records, and %d requests", files+1, writes, reads, requests)
		}
		for i := range files {
			b.completed(sys, fmt.Sprint(i))
		}
	})
}
