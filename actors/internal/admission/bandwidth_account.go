package admission

import (
	"sync"
	"time"

	"godwit/transfer/link"
)

// bandwidthAccount is this node's part of a shared link's budget. Bytes are reserved from the budget before
// they are moved, so that after a crash too much of the budget is used up and never too little.
type bandwidthAccount struct {
	mu     sync.Mutex
	shared link.Shared
	// reserved is what is left of the bytes reserved from the budget of the period that began at
	// periodStart; it is negative after more was moved. lastUse is when bytes were last moved.
	reserved    int64
	periodStart time.Time
	lastUse     time.Time
	// reservation is how much is reserved at a time, reservedAt when that was last.
	reservation int64
	reservedAt  time.Time
}

const (
	// minReservation and maxReservation limit what is reserved at a time. It grows when the next
	// reservation follows within growWithin, and shrinks when the last one was enough for
	// shrinkAfter.
	minReservation = 64 << 10
	maxReservation = 256 << 20
	growWithin     = time.Second
	shrinkAfter    = 10 * time.Second
	// idleTimeout is the time after which unused bytes are returned to the budget.
	idleTimeout = 30 * time.Second
)

// count uses n bytes, and reports whether more should be reserved.
func (a *bandwidthAccount) count(n int) (low bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reserved -= int64(n)
	a.lastUse = time.Now()
	return a.reserved < a.reservation/2
}

// empty reports whether nothing may be moved before more is reserved.
func (a *bandwidthAccount) empty() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.reserved <= 0
}

// adaptReservation sets how much to reserve of a budget with the given rest: between a 64th and an
// eighth.
func (a *bandwidthAccount) adaptReservation(left int64) {
	switch since := time.Since(a.reservedAt); {
	case since < growWithin:
		a.reservation *= 2
	case since > shrinkAfter:
		a.reservation /= 2
	}
	a.reservation = max(minReservation, min(max(a.reservation, left/64), left/8, maxReservation))
}

// adjustment returns how much to reserve from the budget, a negative number to return some. Last:
// nothing will be moved any more.
func (a *bandwidthAccount) adjustment(b link.Budget, start time.Time, used int64, last bool) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.periodStart.Equal(start) {
		// The rest belongs to a period that is over.
		a.periodStart, a.reserved = start, min(a.reserved, 0)
	}
	switch {
	case last, a.reserved > 0 && time.Since(a.lastUse) > idleTimeout:
		return -a.reserved
	case a.reserved > 0 && a.reserved >= a.reservation/2 || a.lastUse.IsZero() || a.reserved == 0 && time.Since(a.lastUse) > idleTimeout:
		return 0
	}
	a.adaptReservation(b.Bytes - used)
	// Bytes that were moved without a reservation count in any case.
	return max(-a.reserved, min(a.reservation-a.reserved, b.Bytes-used))
}

// update applies a new shared state and a reservation, and reports whether the link was opened or
// closed.
func (a *bandwidthAccount) update(n int64, shared link.Shared) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	changed := !a.shared.OpenUntil().Equal(shared.OpenUntil())
	a.reserved, a.shared = a.reserved+n, shared
	if n > 0 {
		a.reservedAt = time.Now()
	}
	return changed
}

// openings returns when users have opened the link.
func (a *bandwidthAccount) openings() []link.Opening {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shared.Openings
}

// usage returns the usage without this node's unused reservation, and until when the link is open.
func (a *bandwidthAccount) usage() (link.Usage, time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	usage := a.shared.Usage
	if a.reserved > 0 {
		usage = usage.Add(a.periodStart, -a.reserved)
	}
	return usage, a.shared.OpenUntil()
}
