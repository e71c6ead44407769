package file

import (
	"sync"
	"time"
)

// Whole-volume syncs may flush a burst of maxForeign bytes of unrelated data, and another maxForeign bytes per
// foreignPeriod. The period matches how long Linux keeps dirty pages in memory by default.
const (
	maxForeign    = 64 << 20
	foreignPeriod = 30 * time.Second
)

// foreignBudget is a token bucket that limits how much of other programs' data is flushed by whole-volume syncs.
// Without it, a file that another program keeps changing would be flushed in every round.
type foreignBudget struct {
	mu sync.Mutex
	// spent is the number of bytes used as of updated.
	spent   int64
	updated time.Time
}

// foreignWrites is shared by all volumes, because the kernel's counters are system-wide.
var foreignWrites foreignBudget

// allows reports whether n more bytes may be written.
func (b *foreignBudget) allows(n int64) bool { return b.spend(0)+n <= maxForeign }

// spend charges n bytes to the budget and returns the total spent. A negative n is a refund, for files that were
// counted as foreign because an earlier round flushed them.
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
