package admission

import (
	"cmp"
	"context"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// One dead link must not keep a patient list from ending. But its error looks like that of a portal, a dropped VPN or
// a failing server, which the list must outlast. A file therefore counts as broken only if its error recurs while other
// files of its list arrive. At the end of a list, a file that has arrived is requested again for that purpose. If
// nothing has arrived, as in a list that is repeated, a file that the list has kept from earlier takes its place.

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

// listKey names a list. Those of a namespace that have no name share one key.
type listKey struct{ namespace, name string }

// lists has the outcomes of the recent attempts of patient lists.
type lists struct {
	of map[listKey]*list
	// failing has the list of each job whose last attempt has failed.
	failing map[string]*list
	// swept is when idle lists were last forgotten.
	swept time.Time
}

func newLists() lists { return lists{of: map[listKey]*list{}, failing: map[string]*list{}} }

type list struct {
	// all sums up byHost.
	all      arrivals
	byHost   map[string]*arrivals
	suspects map[string]*suspect
	// kept has the requests for a kept file. Those for one host say nothing about another, which may need a VPN.
	kept map[string]*arrivals
	used time.Time
}

// arrivals describes the attempts that have delivered a file, or a part of it.
type arrivals struct {
	// witness is the last of them that can be repeated, or nil. rechecked is when it last was.
	witness   *Attempted
	rechecked time.Time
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

func (a *arrivals) add(msg *Attempted, now time.Time) {
	a.last = now
	if msg.Began.After(a.began) {
		a.began = msg.Began
	}
	if msg.Recheck != nil {
		a.witness = msg
	}
}

// repeat returns the report of a new attempt at a file that has arrived, or nil if that attempt fails.
func (a *Attempted) repeat(ctx context.Context) any {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	again := *a
	again.Began = time.Now()
	if !a.Recheck(ctx) {
		return nil
	}
	return &again
}

// attempted applies a report, and reports whether its file is broken. If a witness is returned, repeating it may tell.
func (all *lists) attempted(msg *Attempted, now time.Time) (broken bool, witness *Attempted) {
	if msg.onBehalfOf != nil {
		msg.onBehalfOf.add(msg, now)
	}
	if !msg.Listed {
		return false, nil
	}
	if now.Sub(all.swept) > listMemory {
		all.swept = now
		maps.DeleteFunc(all.of, func(_ listKey, l *list) bool { return now.Sub(l.used) > listMemory })
		maps.DeleteFunc(all.failing, func(_ string, l *list) bool { return now.Sub(l.used) > listMemory })
	}
	key := listKey{namespace.Of(msg.ID), msg.List}
	if all.of[key] == nil {
		all.of[key] = &list{byHost: map[string]*arrivals{}, suspects: map[string]*suspect{}, kept: map[string]*arrivals{}}
	}
	l := all.of[key]
	l.used = now
	all.failing[msg.ID] = l
	if msg.Err == nil {
		delete(all.failing, msg.ID)
	}
	switch {
	case msg.Delivered:
		l.arrived(msg, now)
	case msg.Err != nil && (mayBeBroken(msg) || (msg.MayBeFromProxy && l.byHost[msg.Host] != nil)):
		if broken, witness = l.failed(msg, now); !broken {
			return false, witness
		}
	}
	delete(l.suspects, msg.ID)
	return broken, nil
}

// awaitsFirstFile reports whether a job has failed in a list of which nothing has arrived. Such a list may need a VPN
// that other commands do not need.
func (all *lists) awaitsFirstFile(id string) bool {
	l := all.failing[id]
	return l != nil && len(l.byHost) == 0
}

// isNearlyBroken reports whether other files have arrived since a job began to fail. Such a job does not wait for its
// turn to probe a host, or else many dead links would need days for their few remaining attempts.
func (all *lists) isNearlyBroken(id string) bool {
	l := all.failing[id]
	return l != nil && l.suspects[id] != nil && l.evidence(l.suspects[id].host).began.After(l.suspects[id].failed)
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
	l.byHost[msg.Host].add(msg, now)
	l.all.add(msg, now)
	// If a file arrives after all, its error was that of an outage. The files with the same error begin anew, or else
	// the next outage would end those that have not had their turn yet.
	if cleared := l.suspects[msg.ID]; cleared != nil && cleared.failures > minRecurrences {
		maps.DeleteFunc(l.suspects, func(_ string, s *suspect) bool {
			return s.err.Code == cleared.err.Code && (s.host == cleared.host || s.err.Code != errcode.StatusRetry)
		})
	}
}

// evidence returns the arrivals that say something about a host. Once it has delivered, those of other hosts do not.
func (l *list) evidence(host string) *arrivals {
	if len(l.byHost) == 0 {
		return l.kept[host]
	}
	return cmp.Or(l.byHost[host], &l.all)
}

// failed counts a failure. Its results are those of [lists.attempted].
func (l *list) failed(msg *Attempted, now time.Time) (broken bool, witness *Attempted) {
	if l.suspects[msg.ID] == nil {
		l.suspects[msg.ID] = &suspect{host: msg.Host, began: msg.Began, failed: now}
	}
	if l.kept[msg.Host] == nil {
		kept := &arrivals{last: now}
		kept.witness = &Attempted{ID: msg.ID, Host: msg.Host, Recheck: msg.Recheck, onBehalfOf: kept}
		l.kept[msg.Host] = kept
	}
	s := l.suspects[msg.ID]
	s.err = msg.Err
	s.failures++
	isStranger := l.byHost[s.host] == nil
	others := l.evidence(s.host)
	// One file that fails at the moment at which the others arrive is hardly the beginning of an outage.
	isOnlyFailure := len(l.suspects) == 1 && !others.began.IsZero() && s.began.Sub(others.last) < simultaneous
	switch {
	case s.failures < minRecurrences, isStranger && now.Sub(s.failed) < strangerGrace:
	case others.began.After(s.failed), isOnlyFailure && (isStranger || s.err.MayConcernOneFile()):
		return s.failures > minRecurrences, nil
	case msg.FailedHost != "" && !msg.Redirected: // a witness says nothing about the destination
	case now.Sub(others.rechecked) >= others.rechecked.Sub(others.last): // so an outage of weeks costs about 20 requests
		others.rechecked = now
		return false, others.witness
	}
	return false, nil
}
