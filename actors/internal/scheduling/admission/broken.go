package admission

import (
	"cmp"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// One dead link must not keep a patient list from ending. But its error looks like that of a portal, a dropped VPN or
// a failing server, which the list must outlast. A file therefore counts as broken only if its error recurs while other
// files of its list arrive.

const (
	// An error recurs from the attempt that follows minRecurrences failures.
	minRecurrences = 2
	// A host that has delivered nothing has strangerGrace to appear, because a VPN may still be connecting.
	strangerGrace = 30 * time.Second
	// An arrival counts as simultaneous with an attempt that begins up to simultaneous later.
	simultaneous = time.Second
	// A list is forgotten after listMemory without an attempt.
	listMemory = time.Hour
)

// listKey names a completion group. The lists of a namespace that have no such group share one key.
type listKey struct{ namespace, group string }

// lists has the outcomes of the recent attempts of patient lists.
type lists struct {
	of map[listKey]*list
	// swept is when idle lists were last forgotten.
	swept time.Time
}

type list struct {
	// all sums up byHost.
	all      arrivals
	byHost   map[string]*arrivals
	suspects map[string]*suspect
	used     time.Time
}

// arrivals describes the attempts that have delivered a file, or a part of it.
type arrivals struct {
	count int
	// began is the latest time at which one of them has begun, and last is when the last has delivered.
	began, last time.Time
}

// suspect is a file whose attempts fail.
type suspect struct {
	host     string
	err      *errcode.Error
	failures int
	// began and failed are the times of the first of these attempts.
	began, failed time.Time
}

func (a *arrivals) add(began, now time.Time) {
	a.count++
	a.last = now
	if began.After(a.began) {
		a.began = began
	}
}

// attempted applies the report of a member of a list, and reports whether its file is broken.
func (all *lists) attempted(msg *Attempted, now time.Time) (broken bool) {
	if now.Sub(all.swept) > listMemory {
		all.swept = now
		maps.DeleteFunc(all.of, func(_ listKey, l *list) bool { return now.Sub(l.used) > listMemory })
	}
	key := listKey{namespace.Of(msg.ID), msg.CompletionGroup}
	if all.of[key] == nil {
		all.of[key] = &list{byHost: map[string]*arrivals{}, suspects: map[string]*suspect{}}
	}
	l := all.of[key]
	l.used = now
	switch {
	case msg.Delivered:
		l.arrived(msg, now)
	case msg.Err != nil && mayBeBroken(msg):
		broken = l.failed(msg, now)
		if !broken {
			return false
		}
	}
	delete(l.suspects, msg.ID)
	return broken
}

// mayBeBroken reports whether a failure may be that of a dead link. A host that is busy or does not respond is not:
// only [outages] gives that up.
func mayBeBroken(msg *Attempted) bool {
	const (
		badGateway     = 502
		gatewayTimeout = 504
	)
	err := msg.Err
	switch {
	case msg.HasBytes:
		return false
	case err.IsResponse():
		return err.MayConcernOneFile() || err.Status == badGateway || err.Status == gatewayTimeout
	}
	return err.Code == errcode.DNS || err.Code == errcode.TLSVerify || msg.Redirected
}

func (l *list) arrived(msg *Attempted, now time.Time) {
	if l.byHost[msg.Host] == nil {
		l.byHost[msg.Host] = &arrivals{}
	}
	l.byHost[msg.Host].add(msg.Began, now)
	l.all.add(msg.Began, now)
	// If a file arrives after all, its error was that of an outage. The files with the same error begin anew, or else
	// the next outage would end those that have not had their turn yet.
	if cleared := l.suspects[msg.ID]; cleared != nil && cleared.failures > minRecurrences {
		maps.DeleteFunc(l.suspects, func(_ string, s *suspect) bool {
			return s.err.Code == cleared.err.Code && (s.host == cleared.host || s.err.Code != errcode.StatusRetry)
		})
	}
}

// failed counts a failure, and reports whether the file is broken.
func (l *list) failed(msg *Attempted, now time.Time) bool {
	if l.suspects[msg.ID] == nil {
		l.suspects[msg.ID] = &suspect{host: msg.Host, began: msg.Began, failed: now}
	}
	s := l.suspects[msg.ID]
	s.err = msg.Err
	s.failures++
	isStranger := l.byHost[s.host] == nil
	// Once a host has delivered, the files of other hosts say nothing about its failures.
	others := cmp.Or(l.byHost[s.host], &l.all)
	switch {
	case s.failures <= minRecurrences, isStranger && now.Sub(s.failed) < strangerGrace:
		return false
	case others.began.After(s.failed):
		return true
	case !isStranger && !s.err.MayConcernOneFile():
		return false
	}
	// In a short list, and at the end of any list, no later attempt is left to succeed.
	return s.began.Sub(others.last) < simultaneous && len(l.suspects) <= l.all.count && !l.endsInFailures(others)
}

// endsInFailures reports whether several files fail that began after all that have arrived, as when an outage begins.
func (l *list) endsInFailures(others *arrivals) bool {
	later := 0
	for _, s := range l.suspects {
		if !s.began.Before(others.began) {
			later++
		}
		if later > 1 {
			return true
		}
	}
	return false
}
