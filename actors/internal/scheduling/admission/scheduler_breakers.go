package admission

import (
	"cmp"
	"container/heap"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	minProbeInterval = time.Second
	// maxProbeInterval caps the interval between probes of an unreachable host. Jobs that retry indefinitely use a longer cap.
	maxProbeInterval = 15 * time.Second
	// abandonedTimeout is the shorter timeout for attempts on a host that the scheduler has given up on, so that the
	// remaining files fail quickly.
	abandonedTimeout = 2 * time.Second
)

func (r *Request) breakerKey() breakerKey { return breakerKey{namespace.Of(r.ID), r.Host, r.LongRetry} }

func (a *Attempt) breakerKey() breakerKey {
	return breakerKey{namespace.Of(a.ID), cmp.Or(a.FailedHost, a.Host), a.LongRetry}
}

// dueAt returns when the job became ready to run, or will be: the time it was queued or the end of its retry backoff,
// whichever is later.
func (w *waiter) dueAt() time.Time { return latest(w.retryAt, w.arrived) }

// blockingBreaker returns the open circuit breaker that delays a job, or nil.
func (s *scheduler) blockingBreaker(e *waiter) *breaker {
	r := &e.request
	if !r.LongRetry {
		if b := s.breakers.byKey[r.breakerKey()]; b != nil && b.state == breakerOpen {
			return b
		}
		return nil
	}
	// The circuit breaker delays only jobs that have already failed; otherwise a few broken URLs would hold up the
	// whole host for minutes. It also does not delay a job whose URL looks broken, because confirming many broken URLs
	// one probe at a time would take days.
	b := s.breakers.byKey[s.breakers.lastFailure[r.ID].key]
	if b == nil || b.state == breakerClosed {
		return nil
	}
	if e.retryAt.IsZero() || s.lists.looksBroken(r.ID) || s.abandonErr(r, false) != nil {
		return nil
	}
	return b
}

// probeTime returns when a job may probe the host. The interval grows with the duration of the outage.
func (b *breaker) probeTime(e *waiter) time.Time {
	age := b.lastProbe.Sub(b.since)
	longest := maxProbeInterval
	if b.longRetry {
		longest = errcode.LongestPause(age)
	}
	next := b.lastProbe.Add(min(max(age/4, minProbeInterval), longest))
	// The job with the earliest time gets to probe the host. If that were always a job with a broken URL, a healthy
	// host would look down. Add small offsets that favor jobs that have not been attempted yet, followed by the job
	// that has waited longest.
	if e.retryAt.IsZero() {
		return next.Add(-300*time.Millisecond - time.Duration(e.shard)*100*time.Microsecond)
	}
	return next.Add(max(e.dueAt().Sub(b.lastProbe), -errcode.LaterPause) / 2000)
}

// breakerDelay returns the time until which a circuit breaker delays a job, or zero.
func (s *scheduler) breakerDelay(e *waiter) time.Time {
	b := s.blockingBreaker(e)
	if b == nil {
		return time.Time{}
	}
	// Wake the job periodically during a long outage, so that it can report the host's last error.
	if limit := e.dueAt().Add(errcode.LaterPause); b.longRetry && limit.Before(b.probeTime(e)) {
		return limit
	}
	return b.probeTime(e)
}

// startProbe lets a job contact an unreachable host if a probe is due. Otherwise it passes the host's last error to the
// job.
func (s *scheduler) startProbe(e *waiter, now time.Time) {
	switch b := s.blockingBreaker(e); {
	case b == nil:
	case b.probeTime(e).After(now):
		e.request.hostErr = b.err
	default:
		b.lastProbe = now
	}
}

// abandonErr returns the error for a job whose host the scheduler has given up on, or nil if the job should continue.
func (s *scheduler) abandonErr(r *Request, inAttempt bool) *errcode.Error {
	b := s.breakers.byKey[r.breakerKey()]
	attempted := inAttempt || s.breakers.lastFailure[r.ID].abandonable
	hostAbandoned := b != nil && b.state == breakerAbandoned
	if !hostAbandoned || !attempted || s.lists.hasNoSuccessYet(r.ID) {
		return nil
	}
	err := *b.err
	err.Message = "host has not responded for several minutes: " + err.Message
	return &err
}

// capBackoff makes a job's retry backoff end no later than the time at which the scheduler gives up on its host.
// Otherwise the job could wait for minutes more, only to fail.
func (s *scheduler) capBackoff(e *waiter, now time.Time) {
	r := &e.request
	b := s.breakers.byKey[r.breakerKey()]
	if b == nil {
		return
	}
	switch deadline := s.breakers.deadline(b); {
	case e.host.jobs == 0 && now.After(b.keepUntil):
		s.breakers.close(b.breakerKey, now)
	case s.abandonErr(r, false) != nil:
		r.NotBefore = now
	case s.breakers.lastFailure[r.ID].abandonable && deadline.After(now) && deadline.Before(r.NotBefore):
		r.NotBefore = deadline
	}
}

// applyWakeups reschedules the jobs that are no longer delayed by a circuit breaker.
func (s *scheduler) applyWakeups(now time.Time) {
	if len(s.breakers.wakeups) == 0 {
		return
	}
	for _, e := range s.delayed.all {
		skipBackoff, failedThere := s.breakers.wakeups[s.breakers.lastFailure[e.request.ID].key]
		_, ownHost := s.breakers.wakeups[e.request.breakerKey()]
		if skipBackoff {
			e.request.NotBefore = now
		} else if failedThere || ownHost {
			e.request.NotBefore = e.retryAt
		}
	}
	heap.Init(s.delayed)
	clear(s.breakers.wakeups)
}

// recordAttempt updates the circuit breakers with the result of an attempt. If this node's own rate limiter held back
// all requests to the host, the host is not blamed for that time, and counts as unresponsive only from then on.
func (s *scheduler) recordAttempt(a *Attempt, now time.Time) {
	if b := s.breakers.byKey[a.breakerKey()]; b != nil && !b.unresponsiveSince.IsZero() {
		b.unresponsiveSince = latest(b.unresponsiveSince, s.limiterUsage(b.host).HeldBack)
	}
	s.breakers.record(a, s.lists.hasNoSuccessYet(a.ID), now)
}

// abandonedJobs returns a cancellation message for each running job whose host the scheduler has given up on.
func (s *scheduler) abandonedJobs(now time.Time) (messages []*HostAbandoned) {
	for _, g := range s.running {
		if g.hasResponse() {
			continue
		}
		gate := s.limiterUsage(g.Host)
		silence := now.Sub(latest(g.since, gate.HeldBack)) // waiting for the congestion window is not the host's fault
		if silence < abandonedTimeout {
			continue
		}
		if silence >= abandonUnknownAfter && s.breakers.neverResponded(g.Host) && !s.lists.hasNoSuccessYet(g.ID) {
			b := s.breakers.get(g.breakerKey(), now)
			// Blame the host only if the request was actually sent, rather than still waiting in the rate limiter.
			if gate.InUse > 0 && gate.TotalRefusals == 0 {
				b.err = errcode.Errorf(errcode.Timeout, "no response from %s; pass --first-byte-timeout to wait longer", g.Host)
				s.breakers.abandon(b)
			}
		}
		if err := s.abandonErr(&g.Request, true); err != nil {
			messages = append(messages, &HostAbandoned{ID: g.ID, Err: err})
		}
	}
	return messages
}
