package shardactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/actors/transferactor"
)

// A paused transfer may have something to do later: check the network, call its resolver, or fail at its deadline. It
// has no actor in the meantime, so the shard wakes it. The wake time is persisted, so it survives migration.
//
// Many transfers may be due at the same moment. Starting actors for all of them would exhaust memory, and their writes
// would delay the node's lease renewal. A shard therefore wakes one transfer at a time.

const (
	// wakeRetryDelay is how long to wait before activating a due transfer again if the last activation had no effect,
	// for example because of clock skew.
	wakeRetryDelay = 5 * time.Second
	// wakeTimeout is how long the shard waits for one due transfer to start before it activates the next. Starting can
	// be slow, for example if the transfer calls its URL resolver.
	wakeTimeout = time.Second
)

type (
	// wakeDue triggers a scan for transfers that are due.
	wakeDue struct{}
	// wakeTimedOut reports that a transfer that was due is taking too long to start, so the shard should move on to the
	// next one.
	wakeTimedOut struct{ transfer *transferRow }
)

// alarm is a timer shared by all transfers in a shard, together with its due time.
type alarm struct {
	timer *time.Timer
	at    time.Time
}

func (a *alarm) stop() {
	if a.timer != nil {
		a.timer.Stop()
	}
	a.timer = nil
}

// set sends msg to the shard after wait, unless the alarm is set to an earlier time.
func (a *alarm) set(ctx actor.Context, wait time.Duration, msg any) {
	if at := time.Now().Add(wait); a.timer == nil || at.Before(a.at) {
		a.stop()
		a.timer = owner.SendLater(ctx, wait, msg)
		a.at = at
	}
}

// waking holds the queue of transfers whose timers have fired. They are activated one at a time.
type waking struct {
	next  alarm
	queue []*transferRow
	// current is the transfer that was just activated and has not yet started running or gone idle. It may be nil.
	current *transferRow
	timeout alarm
}

// untilWake returns the time until a transfer must be woken, or false if it has no wake time.
func (s *shard) untilWake(t *transferRow) (time.Duration, bool) {
	if t.entry.WakeAt().IsZero() || !t.isUsable() {
		return 0, false
	}
	// A backoff ends on whichever clock is first, so that neither sleep nor a step back lengthens it.
	at := t.entry.WakeAt()
	now := s.cfg.Links.Now()
	return max(min(at.Sub(now), at.Round(0).Sub(now)), 0), true
}

// scheduleWake sets the alarm for a transfer.
func (s *shard) scheduleWake(ctx actor.Context, t *transferRow) {
	if wait, ok := s.untilWake(t); ok {
		s.waking.next.set(ctx, wait, &wakeDue{})
	}
}

func (s *shard) onWakeDue(ctx actor.Context) {
	s.waking.next.stop()
	for _, t := range s.transfers {
		wait, ok := s.untilWake(t)
		if !ok {
			continue
		}
		if wait == 0 {
			s.wake(ctx, t)
			wait = wakeRetryDelay
		}
		s.waking.next.set(ctx, wait, &wakeDue{})
	}
}

// wake queues a transfer to be woken.
func (s *shard) wake(ctx actor.Context, t *transferRow) {
	if !t.wakeQueued {
		t.wakeQueued = true
		s.waking.queue = append(s.waking.queue, t)
		s.wakeNext(ctx)
	}
}

func (s *shard) wakeNext(ctx actor.Context) {
	for w := &s.waking; w.current == nil && len(w.queue) > 0 && !s.leaving; {
		t := w.queue[0]
		w.queue[0] = nil
		w.queue = w.queue[1:]
		t.wakeQueued = false
		// The transfer may have changed or been removed while it was queued.
		if wait, ok := s.untilWake(t); s.transfers[t.entry.ID] == t && (t.entry.Waits || (ok && wait == 0)) {
			w.current = t
			w.timeout.set(ctx, wakeTimeout, &wakeTimedOut{t})
			s.deliver(ctx, t, &transferactor.WakeUp{}, nil)
		}
	}
}

// endWake lets the shard start the next due transfer, if it was waiting for t to start. Due transfers are started one
// at a time.
func (s *shard) endWake(ctx actor.Context, t *transferRow) {
	if w := &s.waking; w.current == t {
		w.current = nil
		w.timeout.stop()
		s.wakeNext(ctx)
	}
}

// onLinksChanged wakes the transfers that are waiting for a network link.
func (s *shard) onLinksChanged(ctx actor.Context) {
	for _, t := range s.transfers {
		if t.entry.Waits && t.isUsable() {
			s.wake(ctx, t)
		}
	}
}
