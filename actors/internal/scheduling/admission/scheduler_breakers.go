package admission

import (
	"container/heap"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	minProbeInterval = time.Second
	// maxProbeInterval applies to ordinary jobs. Long-retry jobs use [errcode.LongestPause].
	maxProbeInterval = 15 * time.Second
	// abandonedTimeout limits an attempt at an abandoned host, so that each file does not cost a full timeout.
	abandonedTimeout = 2 * time.Second
)

func (r *Request) breakerKey() breakerKey { return breakerKey{namespace.Of(r.ID), r.Host, r.LongRetry} }

// dueAt returns when a job would start if nothing delayed it.
func (w *waiter) dueAt() time.Time { return latest(w.retryAt, w.arrived) }

// blockingBreaker returns the breaker that lets a job run only as a probe, or nil. A long-retry job has one only after
// its own attempt failed, or else broken URLs would delay the sound ones of their host for minutes.
func (s *scheduler) blockingBreaker(e *waiter) *breaker {
	r := &e.request
	if !r.LongRetry {
		if b := s.breakers.byKey[r.breakerKey()]; b != nil && b.state == breakerOpen {
			return b
		}
		return nil
	}
	b := s.breakers.byKey[s.breakers.lastFailure[r.ID].key]
	if b == nil || b.state == breakerClosed || e.retryAt.IsZero() || s.lists.looksBroken(r.ID) || s.abandonErr(r, false) != nil {
		return nil
	}
	return b
}

// probeTime returns when a job may probe the host. The interval grows with the age of the outage.
func (b *breaker) probeTime(e *waiter) time.Time {
	age := b.lastProbe.Sub(b.since)
	longest := maxProbeInterval
	if b.longRetry {
		longest = errcode.LongestPause(age)
	}
	next := b.lastProbe.Add(min(max(age/4, minProbeInterval), longest))
	// Offsets of less than a second order the jobs, so that broken URLs cannot be the only probes of a sound host.
	// First attempts go first, in the random order of their shards. Then comes the job that has waited longest.
	if e.retryAt.IsZero() {
		return next.Add(-300*time.Millisecond - time.Duration(e.shard)*100*time.Microsecond)
	}
	return next.Add(max(e.dueAt().Sub(b.lastProbe), -errcode.LaterPause) / 2000)
}

// breakerDelay returns the time until which a breaker delays a job, or zero. A long-retry job starts after
// [errcode.LaterPause] at the latest, if only to receive the host's error.
func (s *scheduler) breakerDelay(e *waiter) time.Time {
	b := s.blockingBreaker(e)
	if b == nil {
		return time.Time{}
	}
	if limit := e.dueAt().Add(errcode.LaterPause); b.longRetry && limit.Before(b.probeTime(e)) {
		return limit
	}
	return b.probeTime(e)
}

// startProbe makes a starting job the probe of its breaker. If no probe is due, the job gets the host's last error.
func (s *scheduler) startProbe(e *waiter, now time.Time) {
	switch b := s.blockingBreaker(e); {
	case b == nil:
	case b.probeTime(e).After(now):
		e.request.hostErr = b.err
	default:
		b.lastProbe = now
	}
}

// abandonErr returns the error for a job whose host is abandoned, or nil. The job must have had an attempt, or be in one.
func (s *scheduler) abandonErr(r *Request, inAttempt bool) *errcode.Error {
	b := s.breakers.byKey[r.breakerKey()]
	attempted := inAttempt || s.breakers.lastFailure[r.ID].abandonable
	if b == nil || b.state != breakerAbandoned || !attempted || s.lists.awaitsFirstDelivery(r.ID) {
		return nil
	}
	err := *b.err
	err.Message = "the host has not responded for minutes: " + err.Message
	return &err
}

// applyCountdown shortens the backoff of an arriving job, which could outlast the countdown by five minutes.
func (s *scheduler) applyCountdown(e *waiter, now time.Time) {
	r := &e.request
	b := s.breakers.byKey[r.breakerKey()]
	if b == nil || (b.countdown.IsZero() && b.state != breakerAbandoned) {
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

// applyWakeups reschedules the delayed jobs of the breakers that closed or were abandoned.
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

// abandonedJobs returns the messages for the running jobs that wait for an abandoned host. It also abandons a host that
// never responded, and left a request open for too long. A job that waits at a gate has no request at its host.
func (s *scheduler) abandonedJobs(now time.Time) (messages []*HostAbandoned) {
	for _, g := range s.running {
		if g.hasResponse() || now.Sub(g.since) < abandonedTimeout {
			continue
		}
		if now.Sub(g.since) >= abandonUnknownAfter && s.breakers.neverResponded(g.Host) && !s.lists.awaitsFirstDelivery(g.ID) {
			b := s.breakers.get(g.breakerKey(), now)
			if gate := s.gate(g.Host); gate.InUse > 0 && gate.TotalRefusals == 0 && b.state != breakerAbandoned {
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
