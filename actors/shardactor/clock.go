package shardactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/record"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// onClockJumped makes everything that waits for a date check again, and ends the backoff of transfers.
func (s *shard) onClockJumped(ctx actor.Context, msg clock.Jumped) {
	s.onWakeDue(ctx)
	s.onLinksChanged(ctx)
	now := s.cfg.Links.Now()
	for _, t := range s.transfers {
		if t.entry.WantsSlot && t.isUsable() && errcode.EndsOnWaking(t.entry.NotBefore(), now, msg.NewNetwork) {
			t.edit().SetNotBefore(time.Now()) // a zero time would bypass the circuit breaker
			s.proceed(ctx, t)
		}
	}
	for _, r := range s.entities {
		if r.waitsForDate() && !s.leaving {
			s.deliverEntity(ctx, r, msg, nil)
		}
	}
}

// waitsForDate reports whether the entity may have a timer for a time on the calendar. A task without an actor is
// finished, and its retention counts only time awake.
func (r *entityRow) waitsForDate() bool {
	if r.at.Kind == record.KindSync || r.at.Kind == record.KindWarm {
		return r.isActive() || r.timer != nil
	}
	return r.at.Kind == record.KindTask && r.isActive()
}
