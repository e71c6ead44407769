package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/local"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/transfer"
)

// Finished transfers are kept for Config.Retention, so that users can see their result. They are then deleted by
// periodic sweeps, or by short-lived nodes at shutdown. Both skip transfers labeled request.KeepLabel, and members of
// completion groups whose task may still run.

// These constants limit the transfers per sweep and the time between sweeps, so that a node that
// was down for a long time does not overload its store with deletions.
const (
	maxSweep         = 16
	minSweepInterval = time.Second
	// sweepRetryDelay is how long to wait before retrying expired transfers that a sweep did not delete.
	sweepRetryDelay = time.Minute
	// parallelSweeps is the number of shards that may delete transfers concurrently. sweepTimeout is how long one shard
	// may block the others.
	parallelSweeps = 32
	sweepTimeout   = 5 * time.Second
	// maxHoldCheckDelay is the maximum delay before rechecking whether a completion group still needs an expired
	// member.
	maxHoldCheckDelay = time.Hour
)

// retention tracks the deletion of expired transfers.
type retention struct {
	next     alarm // starts the next sweep
	deleting bool  // the last sweep is still running
	held     heldMembers
}

// heldMembers lists expired transfers that their completion groups still need. Sweeps skip them until the given time.
type heldMembers struct {
	ids   map[string]bool
	until time.Time
}

// sweepEnded reports that a sweep finished. held lists the transfers that were kept for their groups.
type sweepEnded struct{ held []string }

// sweep triggers the deletion of expired transfers. crowded means that the node is retaining too many, so even those
// still within [record.OverdueGrace] are deleted.
type sweep struct{ crowded bool }

// scheduleExpiry schedules a sweep for when a finished transfer expires. All transfers in a shard share one timer.
func (s *shard) scheduleExpiry(ctx actor.Context, t *transferRow) {
	if t.entry.Finished().IsZero() {
		return
	}
	due := t.due(time.Now(), s.cfg.Entities.Retention)
	if w := &s.retention.next; w.timer == nil || due.Before(w.at) {
		s.sweepAt(ctx, due)
	}
}

// due returns the time at which a finished transfer expires.
func (t *transferRow) due(now time.Time, k record.Retention) time.Time {
	if t.expiry == nil {
		t.expiry = &record.Expiry{}
	}
	return t.expiry.At(t.entry.Finished(), now, k)
}

func (s *shard) sweepAt(ctx actor.Context, at time.Time) {
	s.retention.next.stop()
	s.retention.next = alarm{at: at, timer: owner.SendLater(ctx, max(time.Until(at), minSweepInterval), &sweep{})}
}

// onSweep deletes expired transfers through their actors, and schedules the next sweep.
func (s *shard) onSweep(ctx actor.Context, msg *sweep) {
	s.retention.next.stop()
	if s.leaving {
		return
	}
	if s.retention.deleting {
		s.sweepAt(ctx, time.Now())
		return
	}
	var next time.Time
	expired := s.expired(time.Now(), msg.crowded, &next)
	if len(expired) > maxSweep {
		expired = expired[:maxSweep]
		next = time.Now()
	}
	if len(expired) > 0 {
		s.retention.deleting = true
		s.scope.Go(ctx, func(c context.Context) any { return &sweepEnded{held: s.deleteInTurn(c, expired)} })
	}
	again := time.Now().Add(sweepRetryDelay)
	sooner := next.IsZero() || next.After(again)
	if len(expired) > 0 && sooner {
		next = again
	}
	if !next.IsZero() {
		s.sweepAt(ctx, next)
	}
}

func (s *shard) onSweepEnded(msg *sweepEnded) {
	s.retention.deleting = false
	if now := time.Now(); !now.Before(s.retention.held.until) {
		s.retention.held = heldMembers{ids: map[string]bool{}, until: now.Add(min(s.cfg.Entities.Retention.Period, maxHoldCheckDelay))}
	}
	for _, id := range msg.held {
		s.retention.held.ids[id] = true
	}
}

// deleteInTurn acquires the sweep semaphore and deletes the expired transfers. Without the semaphore, all shards would
// start actors at once after a long downtime or a cut in the retention period, using 500 MiB of memory. See
// TestFewShardsDeleteAtATime.
func (s *shard) deleteInTurn(ctx context.Context, expired []*index.Entry) (held []string) {
	select {
	case s.cfg.Sweeping <- struct{}{}:
		defer func() { <-s.cfg.Sweeping }()
	case <-ctx.Done():
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	var deletions []any
	for _, e := range expired {
		if groups.IsHeld(ctx, s.cfg.Completions.Cluster, e.CompletionGroup(), e.ID, e.Finished()) {
			held = append(held, e.ID)
			continue
		}
		// Do not delete a transfer that was retried and finished again in the meantime.
		purge := transfer.Purge{EndedBefore: e.Finished().Add(time.Nanosecond)}
		deletions = append(deletions, &message.Command{ID: e.ID, Event: purge})
	}
	local.AwaitAll(ctx, s.root.ActorSystem(), s.self, deletions) // a later sweep retries failures
	return held
}

// expired returns the expired transfers, and sets next to when the next one expires.
func (s *shard) expired(now time.Time, crowded bool, next *time.Time) (found []*index.Entry) {
	for _, e := range s.cfg.Index.Shard(s.number) {
		due := s.cfg.Started.Add(e.Expires)
		switch t := s.transfers[e.ID]; {
		case e.Finished().IsZero(), t == nil && !e.IsSummary():
			continue
		case t == nil: // the index has the time
		case !t.isUsable(), t.purged, t.unverified:
			continue
		default:
			due = t.due(now, s.cfg.Entities.Retention)
		}
		crowdedOut := crowded && e.EndedBefore(now.Add(-s.cfg.Entities.Retention.Period))
		overdue := due.Before(now) || crowdedOut
		if overdue && e.IsKept() {
			overdue = false
			due = now.Add(s.cfg.Entities.Retention.Period) // it is checked again then
		}
		held := s.retention.held.ids[e.ID] && now.Before(s.retention.held.until)
		if overdue && held {
			overdue = false
			due = s.retention.held.until
		}
		if overdue {
			found = append(found, e)
		} else if next.IsZero() || due.Before(*next) {
			*next = due
		}
	}
	return found
}

// onPurged stops a deleted transfer's actor.
func (s *shard) onPurged(ctx actor.Context, msg *transferactor.Purged) {
	if t, ok := s.transfers[msg.ID]; ok && t.pid != nil {
		t.purged = true
		s.cfg.Index.Remove(t.entry)
		t.poison(ctx)
	}
}

// forget removes a deleted transfer's row, so that its ID can be reused.
func (s *shard) forget(ctx actor.Context, t *transferRow, waiting []message.Stashed) {
	delete(s.transfers, t.entry.ID)
	for _, h := range waiting {
		switch msg := h.Message.(type) {
		case *message.Create:
			s.create(ctx, msg, h.Sender)
		default:
			owner.Refuse(ctx, h.Sender, record.NotFound(t.entry.ID))
		}
	}
}
