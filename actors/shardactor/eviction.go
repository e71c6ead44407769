package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Once a finished transfer is cleaned up, its row is evicted and only its summary stays in the index (see
// [index.Entry.Summarize]). A message for it restores the row, and a request reads its record from the store.

// verifyDelay postpones reading the records of finished transfers, so that transfers interrupted by a failover can
// resume first.
const verifyDelay = 2 * time.Second

// recordsVerified carries the records that were read to check unverified summaries.
type recordsVerified struct{ records []listed }

// find returns the row of a transfer, restoring it if it was evicted.
func (s *shard) find(id string) (*transferRow, bool) {
	if t, ok := s.transfers[id]; ok {
		return t, true
	}
	e := s.cfg.Index.Entry(id)
	if e == nil || !e.IsSummary() {
		return nil, false
	}
	t := &transferRow{entry: e, expiry: record.ExpiryAt(e.Finished(), s.cfg.Started.Add(e.Expires))}
	s.transfers[e.ID] = t
	s.evictable = append(s.evictable, t)
	return t, true
}

// evictRows drops the rows in s.evictable that find can restore. It runs only between messages: if a caller still held
// an evicted row, the transfer could end up with two rows and two actors.
func (s *shard) evictRows() {
	for _, t := range s.evictable {
		if s.transfers[t.id()] == t && t.isEvictable() && s.cfg.Index.Entry(t.id()) == t.entry {
			delete(s.transfers, t.id())
		}
	}
	s.evictable = nil
}

// isEvictable reports whether the row can be rebuilt from the transfer's index entry.
func (t *transferRow) isEvictable() bool {
	switch {
	case t.pid != nil, t.writing, t.joining, t.wakeQueued, t.unverified:
		return false
	}
	// Keep the row if a client has been watching, because a transfer that runs only while a client is attached needs
	// that information when it is retried.
	followed := t.followed.Load() != nil && t.entry.Phase() != transfer.PhaseCompleted
	return t.entry.IsSummary() && t.isUsable() && !followed
}

// needsActor reports whether a finished record needs any action when its shard is loaded. A transfer does if its
// summary may be stale or its completion group may not know its result. Completion groups and tasks always do.
func needsActor(summary *index.Summary) bool {
	return summary.Entry == nil || summary.Unverified || mayBeUnreported(summary.Entry)
}

// addSummaries adds the stored summaries for which needsActor is true. It reports whether any of them may be stale, in
// which case it starts reading their records in the background.
func (s *shard) addSummaries(ctx actor.Context, ended []index.Summary) (unverified bool) {
	var ids []string
	for i := range ended {
		switch summary := &ended[i]; {
		case summary.Entry == nil:
			s.addEndedEntity(ctx, summary)
		case summary.Unverified:
			s.transfers[summary.At.ID] = &transferRow{entry: summary.Entry, unverified: true}
			ids = append(ids, summary.At.ID)
		default:
			s.reportEndAgain(summary.Entry)
		}
	}
	if len(ids) > 0 {
		s.scope.Go(ctx, func(c context.Context) any { return s.readUnverified(c, ids) })
	}
	return len(ids) > 0
}

// addEndedEntity adds a finished completion group or task. Normally no actor is started until the record expires. One
// is started immediately if the record finished recently, to resend its result, or if it has already expired, because a
// standalone command would exit before a timer fired.
func (s *shard) addEndedEntity(ctx actor.Context, summary *index.Summary) {
	ctx.Send(s.cfg.Registry, &entity.Listed{At: summary.At, Health: entity.Healthy})
	r := s.findOrAdd(summary.At)
	due := r.expiry.At(summary.Finished(), time.Now(), s.cfg.Entities.Retention)
	if time.Since(summary.Finished()) < reportedAgainFor || time.Until(due) <= 0 {
		s.start(ctx, r)
		return
	}
	r.schedule(ctx, due)
}

// readUnverified reads records sequentially. Only a few shards do so at a time.
func (s *shard) readUnverified(ctx context.Context, ids []string) *recordsVerified {
	out := &recordsVerified{}
	_ = retry.Sleep(ctx, verifyDelay) // the select below handles cancellation
	select {
	case s.cfg.Verifying <- struct{}{}:
		defer func() { <-s.cfg.Verifying }()
	case <-ctx.Done():
		return out
	}
	ctx = storage.WithPriority(ctx, storage.PriorityBackground)
	for _, id := range ids {
		out.records = append(out.records, s.readEntry(ctx, id))
	}
	return out
}

func (s *shard) onVerified(ctx actor.Context, msg *recordsVerified) {
	for _, l := range msg.records {
		if s.dropUnverified(l) { // otherwise a request already read the record
			s.addRecord(ctx, l)
		}
	}
	ctx.Request(s.cfg.Registry, &verified{Shard: s.number})
}

// dropUnverified is called when the record of a transfer has been read, or found to be deleted. If the shard held only
// a possibly stale summary or an "unreadable" placeholder for the transfer, it removes that and returns true. The
// caller then adds the transfer again if the record exists.
func (s *shard) dropUnverified(l listed) bool {
	t := s.transfers[l.entry.ID]
	fault := l.entry.Fault
	conclusive := fault == nil || fault.Code == errcode.NotFound || fault.Code == errcode.Quarantined
	if t == nil || !t.needsRead() || !conclusive {
		return false
	}
	delete(s.transfers, l.entry.ID)
	s.noteFault(l.entry.ID, fault)
	if fault != nil {
		s.cfg.Index.Remove(t.entry)
	}
	return true
}

// known returns a transfer's row and whether it can handle requests right away. If not, the caller must first read the
// transfer's record from the store.
func (s *shard) known(id string) (*transferRow, bool) {
	t, ok := s.find(id)
	return t, ok && !t.needsRead()
}

// summarize marks a finished transfer's index entry as a summary of its record, so that the shard can drop its other
// state for the transfer. It reports whether the entry changed, in which case the caller must update the index. version
// is the finished record's version, or "" if there is none.
func (s *shard) summarize(t *transferRow, version storage.Version) bool {
	before := t.entry
	if version != "" && t.fault == nil && !t.purged && t.entry.Terminal() {
		t.entry = t.entry.Summarize(version, t.due(time.Now(), s.cfg.Entities.Retention).Sub(s.cfg.Started))
		s.evictable = append(s.evictable, t)
	}
	return t.entry != before
}

// summarizeEntity updates the summary of a completion group or task whose actor is idle, which means that it has
// finished or does not exist. No summary is kept if it needs attention, so that the shard's next owner reads the full
// record and sees the problem.
func (s *shard) summarizeEntity(r *entityRow, msg *entity.Idle) {
	summarizable := r.at.Kind == record.KindCompletion || r.at.Kind == record.KindTask
	switch {
	case msg.Absent, msg.NeedsAttention:
		s.cfg.Index.RemoveEntity(r.at)
	case summarizable && !msg.Until.IsZero():
		s.cfg.Index.PutEntity(index.EntitySummary(r.at, r.expiry.Finished(), msg.Version))
	}
}
