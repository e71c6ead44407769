package hostgate

import (
	"strconv"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	// siblingPoll is how often a request looks for a connection that another process has released.
	siblingPoll = 25 * time.Millisecond
	// siblingYield is how long a process leaves a connection that it has released to another one that was waiting. It
	// then takes the connection back, because the other process may be suspended.
	siblingYield = 4 * siblingPoll
)

// Siblings coordinates the limits of jobs with the other processes on a data folder. Its methods must not block.
type Siblings interface {
	// TryLock returns a function that releases the named lock, or nil if the lock is taken.
	TryLock(name string) (unlock func())
	// TakeTurn starts an interval of the named rate limit and returns the zero time. If the last interval has not
	// ended, it returns when to try again.
	TakeTurn(name string, interval time.Duration) (retry time.Time)
}

// ShareWith makes the limits from [WithLimits] cover the requests of other processes too. It must be called before the
// first request.
func (gs *Gates) ShareWith(s Siblings) { gs.siblings = s }

// siblingLimit is the part of a job's limiter that other processes see.
type siblingLimit struct {
	Siblings
	name   string
	limits hostlimit.Limits
	// places holds a lock for each connection in use.
	places []func()
	// leaveLine is not nil while this process is the next to get a connection.
	leaveLine func()
	// retry is the time before which another attempt is pointless.
	retry time.Time
}

// takeFromSiblings reserves a connection and a turn for a request that this process would admit. It returns the zero
// time on success, and otherwise when to try again.
func (p *Pass) takeFromSiblings(now time.Time) (retry time.Time) {
	for _, l := range p.limiters {
		if s := l.siblings; s != nil && !s.retry.After(now) && !l.takePlace(now) && !p.gate.mayOverdraw(l, p, now) {
			s.retry = now.Add(siblingPoll)
			l.closeIdle(len(l.holders), nil) // the server counts them too
		}
		if l.siblings != nil && l.siblings.retry.After(now) {
			retry = later(retry, l.siblings.retry)
		}
	}
	for _, l := range p.limiters {
		if s := l.siblings; s != nil && s.limits.RequestRate > 0 && retry.IsZero() {
			s.retry = s.TakeTurn(s.name, interval(s.limits.RequestRate))
			retry = s.retry
		}
	}
	if !retry.IsZero() {
		for _, l := range p.limiters {
			l.returnPlaces()
		}
	}
	return retry
}

// takePlace locks one more connection, and reports whether it succeeded.
func (l *limiter) takePlace(now time.Time) bool {
	s := l.siblings
	if s.limits.Connections == 0 || len(s.places) > len(l.holders) {
		return true
	}
	if s.leaveLine == nil {
		s.leaveLine = s.TryLock(s.name + " next")
	}
	if s.leaveLine == nil && now.Sub(l.changed) < siblingYield {
		return false
	}
	for i := range s.limits.Connections {
		if unlock := s.TryLock(s.name + " " + strconv.Itoa(i)); unlock != nil {
			s.places = append(s.places, unlock)
			s.stopWaiting()
			return true
		}
	}
	return false
}

// returnPlaces unlocks the connections that no request holds.
func (l *limiter) returnPlaces() {
	for s := l.siblings; s != nil && len(s.places) > len(l.holders); s.places = s.places[1:] {
		s.places[0]()
		s.retry = time.Time{}
	}
}

// stopWaiting lets another process be the next to get a connection. s may be nil.
func (s *siblingLimit) stopWaiting() {
	if s != nil && s.leaveLine != nil {
		s.leaveLine()
		s.leaveLine = nil
	}
}
