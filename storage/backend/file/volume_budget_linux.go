package file

import (
	"sync"
	"time"
)

// Whole-volume syncs may flush other programs' data at a rate of maxForeign bytes per foreignPeriod, in bursts of up to
// maxForeign bytes. The period matches how long Linux keeps dirty pages in memory by default.
const (
	maxForeign    = 64 << 20
	foreignPeriod = 30 * time.Second
)

// foreignBudget is a token bucket that limits how much of other programs' data is flushed by whole-volume syncs.
// Without it, a file that another program keeps changing would be flushed in every round.
type foreignBudget struct {
	mu sync.Mutex
	// spent is the number of bytes charged to the budget at the time of the last update.
	spent   int64
	updated time.Time
}

// foreignWrites is shared by all volumes, because the kernel's counters are system-wide.
var foreignWrites foreignBudget

// allows reports whether n more bytes may be written.
func (b *foreignBudget) allows(n int64) bool { return b.spend(0)+n <= maxForeign }

// spend charges n bytes to the budget and returns the total spent. n is negative if an earlier sync flushed our own
// files and wrongly charged them as another program's data, in which case the bytes are refunded.
func (b *foreignBudget) spend(n int64) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	elapsed := min(time.Since(b.updated), foreignPeriod)
	regained := maxForeign * int64(elapsed) / int64(foreignPeriod)
	b.spent = max(b.spent-regained, 0)
	b.spent = max(b.spent+n, 0)
	b.updated = time.Now()
	return b.spent
}
