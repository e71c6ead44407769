package file

import (
	"sync"
	"time"
)

// Syncs of whole volumes may write maxForeign bytes of other files at once, and as much again in each foreignPeriod.
// That is how long Linux keeps changed data in memory by default.
const (
	maxForeign    = 64 << 20
	foreignPeriod = 30 * time.Second
)

// foreignBudget limits the data of other programs that syncs of volumes write. A file that another program keeps
// changing would otherwise be written in every round.
type foreignBudget struct {
	mu sync.Mutex
	// spent is in bytes, at the time updated.
	spent   int64
	updated time.Time
}

// foreignWrites is one budget for all volumes, because the system's counters do not tell them apart.
var foreignWrites foreignBudget

// allows reports whether n more bytes may be written.
func (b *foreignBudget) allows(n int64) bool { return b.spend(0)+n <= maxForeign }

// spend adds n bytes and returns the sum. The files of a round count as foreign if an earlier round writes them;
// a negative n corrects that.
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
