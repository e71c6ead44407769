package admission

import (
	"cmp"
	"container/heap"
	"maps"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Patient transfers may wait for days. If each of them kept trying, a thousand would send a host that is away
// 200,000 requests a day. They therefore share one probe. Only a job whose own last attempt has found a host away waits
// for that probe, or else broken URLs would hold back the sound ones of their host.

// absence is a series of attempts of patient jobs that have all found their host away.
type absence struct {
	failures int
	// err is the error of the last attempt.
	err *errcode.Error
	// since is when the first attempt has failed, and probed when the last has begun.
	since, probed time.Time
}

// absenceKey keeps namespaces apart, because each has its own proxies and trusts its own CAs.
type absenceKey struct{ namespace, host string }

func absenceKeyOf(id, host string) absenceKey { return absenceKey{namespace.Of(id), host} }

// absences has the hosts that are away for patient jobs.
type absences struct {
	of map[absenceKey]*absence
	// foundBy has the host that the last attempt of a job has found away.
	foundBy map[string]absenceKey
	// swept is when absences without recent probes were last forgotten.
	swept time.Time
}

// failed counts an attempt that has found its host away.
func (all *absences) failed(id string, key absenceKey, err *errcode.Error, now time.Time) {
	if now.Sub(all.swept) > errcode.LaterPause {
		all.swept = now
		maps.DeleteFunc(all.of, func(_ absenceKey, a *absence) bool { return now.Sub(a.probed) > 2*errcode.LaterPause })
		maps.DeleteFunc(all.foundBy, func(_ string, k absenceKey) bool { return all.of[k] == nil })
	}
	all.foundBy[id] = key
	if all.of[key] == nil {
		all.of[key] = &absence{since: now}
	}
	a := all.of[key]
	a.failures++
	a.err = err
	if a.failures <= downAfter {
		a.probed = now
	}
}

// absenceOf returns the absence that holds a job back, or nil. It holds no job whose host was given up.
func (s *scheduler) absenceOf(r *Request) *absence {
	if !r.Patient || r.untried || s.lists.isNearlyBroken(r.ID) {
		return nil
	}
	if a := s.absences.of[s.absences.foundBy[r.ID]]; a != nil && a.failures >= downAfter && s.verdictFor(r) == nil {
		return a
	}
	return nil
}

// dueAt returns when a job would start if nothing held it back.
func (w *waiter) dueAt() time.Time {
	if w.retryAt.After(w.arrived) {
		return w.retryAt
	}
	return w.arrived
}

// turnOf returns when a job may probe the host.
func (a *absence) turnOf(e *waiter) time.Time {
	away := a.probed.Sub(a.since)
	next := a.probed.Add(min(max(away/2, minProbePause), errcode.LongestPause(away)))
	// The job that has waited longest goes first, by less than a second. Otherwise one broken URL could be the only
	// probe of a host that is back.
	return next.Add(max(e.dueAt().Sub(a.probed), -errcode.LaterPause) / 2000)
}

// awayUntil returns the time until which a job waits for a host that is away, or zero. After [errcode.LaterPause] the
// job starts even without its turn, and is then only told that the host is away.
func (s *scheduler) awayUntil(e *waiter) time.Time {
	a := s.absenceOf(&e.request)
	if a == nil {
		return time.Time{}
	}
	told := e.dueAt().Add(errcode.LaterPause)
	if turn := a.turnOf(e); turn.Before(told) {
		return turn
	}
	return told
}

// takeTurn makes a starting job the probe of a host that is away, or else gives it the last error of that host.
func (s *scheduler) takeTurn(e *waiter, now time.Time) {
	switch a := s.absenceOf(&e.request); {
	case a == nil:
	case a.turnOf(e).After(now):
		e.request.away = a.err
	default:
		a.probed = now
	}
}

// attempted applies the report of a patient job, and reports whether other jobs may run now.
func (s *scheduler) attempted(msg *Attempted, now time.Time) (woken bool) {
	key := absenceKeyOf(msg.ID, cmp.Or(msg.FailedHost, msg.Host))
	away := msg.Err != nil && !msg.Err.MayConcernOneFile()
	if earlier, ok := s.absences.foundBy[msg.ID]; ok && (!away || earlier != key) {
		delete(s.absences.foundBy, msg.ID)
		woken = s.endAbsence(earlier, now)
	}
	if away {
		s.absences.failed(msg.ID, key, msg.Err, now)
		return woken
	}
	return s.endAbsence(key, now) || woken
}

// endAbsence lets the jobs run that wait for a host, and reports whether it has held any.
func (s *scheduler) endAbsence(key absenceKey, now time.Time) bool {
	a := s.absences.of[key]
	delete(s.absences.of, key)
	if a == nil || a.failures < downAfter {
		return false
	}
	for _, e := range s.delayed.all {
		switch {
		case !e.request.Patient || s.absences.foundBy[e.request.ID] != key:
		case now.Sub(a.since) < errcode.LaterPause: // a few broken URLs must not be retried after each success
			e.request.NotBefore = e.retryAt
		default:
			e.request.NotBefore = now
		}
	}
	heap.Init(s.delayed)
	return true
}
