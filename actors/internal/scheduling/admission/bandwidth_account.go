package admission

import (
	"sync"
	"time"

	"godwit/transfer/link"
)

// bandwidthAccount tracks this node's share of a network link's data budget. Bytes are reserved before they are
// transferred, so a crash can overcount usage but never undercount it.
type bandwidthAccount struct {
	mu     sync.Mutex
	shared link.Shared
	// reserved is the number of bytes reserved but not yet transferred in the current budget period. It is negative after an
	// overrun.
	reserved    int64
	periodStart time.Time
	lastUse     time.Time
	// reservation is the number of bytes to reserve at a time.
	reservation int64
	reservedAt  time.Time
}

const (
	// minReservation and maxReservation bound the number of bytes reserved from a data budget at a time.
	minReservation = 64 << 10
	maxReservation = 256 << 20
	growWithin     = time.Second
	shrinkAfter    = 10 * time.Second
	// idleTimeout is the time after which unused bytes are returned to the budget.
	idleTimeout = 30 * time.Second
)

// count subtracts n bytes from the reservation and reports whether it is running low.
func (a *bandwidthAccount) count(n int) (low bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reserved -= int64(n)
	a.lastUse = time.Now()
	return a.reserved < a.reservation/2
}

// empty reports whether this node has used up the bytes that it reserved from the data budget.
func (a *bandwidthAccount) empty() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.reserved <= 0
}

// adaptReservation sizes the next reservation according to how quickly the previous one was used up.
func (a *bandwidthAccount) adaptReservation(left int64) {
	switch since := time.Since(a.reservedAt); {
	case since < growWithin:
		a.reservation *= 2
	case since > shrinkAfter:
		a.reservation /= 2
	}
	a.reservation = max(minReservation, min(max(a.reservation, left/64), left/8, maxReservation))
}

// adjustment returns the number of bytes to reserve from the budget, or a negative number to give unused bytes back.
func (a *bandwidthAccount) adjustment(b link.Budget, start time.Time, used int64, last bool) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.periodStart.Equal(start) {
		// A new budget period has begun, so drop any unused bytes that were reserved in the previous one.
		a.periodStart = start
		a.reserved = min(a.reserved, 0)
	}
	idle := time.Since(a.lastUse) > idleTimeout
	hasEnough := a.reserved > 0 && a.reserved >= a.reservation/2
	switch {
	case last, idle && a.reserved >= 0:
		return -a.reserved
	case hasEnough, a.lastUse.IsZero():
		return 0
	}
	a.adaptReservation(b.Bytes - used)
	// Always charge the budget for bytes that were transferred without a reservation.
	return max(-a.reserved, min(a.reservation-a.reserved, b.Bytes-used))
}

// update records the result of a budget update, and reports whether the user's manual override changed.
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

// overrides returns the time ranges during which a user manually allowed transfers over the network link.
func (a *bandwidthAccount) overrides() []link.Opening {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shared.Openings
}

// usage returns how much of the data budget has been used, and when the current manual override expires.
func (a *bandwidthAccount) usage() (link.Usage, time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	usage := a.shared.Usage
	if a.reserved > 0 {
		usage = usage.Add(a.periodStart, -a.reserved)
	}
	return usage, a.shared.OpenUntil()
}
