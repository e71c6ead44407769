package admission

import (
	"sync"
	"time"

	"godwit/transfer/link"
)

// bandwidthAccount is this node's part of a shared link's budget. Bytes are reserved from the
// budget before they are moved, so a crash can overcount the usage but never undercount it.
type bandwidthAccount struct {
	mu     sync.Mutex
	shared link.Shared
	// reserved is the unused part of the reservation for the period that began at periodStart; it
	// is negative if more bytes were moved than reserved. lastUse is when bytes were last moved.
	reserved    int64
	periodStart time.Time
	lastUse     time.Time
	// reservation is how many bytes are reserved at a time; reservedAt is the time of the last
	// reservation.
	reservation int64
	reservedAt  time.Time
}

const (
	// minReservation and maxReservation limit the size of a reservation. The size grows if the next
	// reservation follows within growWithin, and shrinks if the last reservation lasted for
	// shrinkAfter.
	minReservation = 64 << 10
	maxReservation = 256 << 20
	growWithin     = time.Second
	shrinkAfter    = 10 * time.Second
	// idleTimeout is the time after which unused bytes are returned to the budget.
	idleTimeout = 30 * time.Second
)

// count subtracts n bytes from the reservation, and reports whether more should be reserved.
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

// adaptReservation sets the size of a reservation to between 1/64 and 1/8 of left, the remaining
// budget.
func (a *bandwidthAccount) adaptReservation(left int64) {
	switch since := time.Since(a.reservedAt); {
	case since < growWithin:
		a.reservation *= 2
	case since > shrinkAfter:
		a.reservation /= 2
	}
	a.reservation = max(minReservation, min(max(a.reservation, left/64), left/8, maxReservation))
}

// adjustment returns how many bytes to reserve from the budget, or a negative number to release
// bytes. last means that no more bytes will be moved.
func (a *bandwidthAccount) adjustment(b link.Budget, start time.Time, used int64, last bool) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.periodStart.Equal(start) {
		// The remaining reservation belongs to a period that has ended.
		a.periodStart = start
		a.reserved = min(a.reserved, 0)
	}
	switch {
	case last, a.reserved > 0 && time.Since(a.lastUse) > idleTimeout:
		return -a.reserved
	case (a.reserved > 0 && a.reserved >= a.reservation/2) || a.lastUse.IsZero() || (a.reserved == 0 && time.Since(a.lastUse) > idleTimeout):
		return 0
	}
	a.adaptReservation(b.Bytes - used)
	// Always charge the budget for bytes that were moved without a reservation.
	return max(-a.reserved, min(a.reservation-a.reserved, b.Bytes-used))
}

// update stores the link's new shared state and adds n bytes to the reservation. It reports whether
// the link was opened or closed.
func (a *bandwidthAccount) update(n int64, shared link.Shared) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	changed := !a.shared.OpenUntil().Equal(shared.OpenUntil())
	a.reserved += n
	a.shared = shared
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

// usage returns the usage without this node's unused reservation, and the time until which the link
// is open.
func (a *bandwidthAccount) usage() (link.Usage, time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	usage := a.shared.Usage
	if a.reserved > 0 {
		usage = usage.Add(a.periodStart, -a.reserved)
	}
	return usage, a.shared.OpenUntil()
}
