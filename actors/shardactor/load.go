package shardactor

import (
	"context"
	"log/slog"
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"golang.org/x/sync/errgroup"

	"godwit/actors/completionactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// rereadDelay is the delay before rechecking records that belong to another owner.
const rereadDelay = time.Second

// reportedAgainFor is the maximum age of a result that a shard's new owner resends to the completion group.
const reportedAgainFor = 2 * completionactor.MemberCheckInterval

// permitGrace is how long a transfer group member keeps its permit to run after its node stops. During that time the
// transfer resumes without asking the group, whose node may also be down. Afterward it must ask again, because the
// group's schedule may no longer allow it to run.
const permitGrace = 30 * time.Second

type (
	// listed is the result of reading a transfer's record, with the index entry built from it. owner is non-nil if
	// another process still owns the record. mayResume is set if the condition that paused the transfer has cleared.
	listed struct {
		entry     index.Entry
		owner     *ownership.Owner
		mayResume bool
		// held is set if the transfer stays paused until a user resumes it.
		held bool
		// ours is set if this incarnation wrote the record and has not released it.
		ours bool
		// endedVersion is the record's version if the transfer is finished and needs no cleanup.
		endedVersion storage.Version
		// interrupted holds the record if the transfer was running when its node stopped or released it.
		interrupted *recentRecord
	}
	// recordsListed carries the records read while loading a shard.
	recordsListed struct {
		records  []listed
		entities []record.Address
		ended    []index.Summary
	}
	// recordsRead carries records that were reread.
	recordsRead struct{ records []listed }
	// ownersDue triggers a check for whether other processes that own records in this shard have stopped. ownersEnded
	// lists those that stopped.
	ownersDue   struct{}
	ownersEnded struct{ owners map[ownership.Owner]bool }
)

// recentRecord is a record that was read when its shard was loaded.
type recentRecord struct {
	rec  *record.Transfer
	read time.Time
}

// takeRecent returns the cached record of an interrupted transfer if it is still fresh, which saves a read during
// failover. A stale record is harmless, because the actor's attempt to claim it would fail.
func (t *transferRow) takeRecent() *record.Transfer {
	recent := t.interrupted
	t.interrupted = nil
	if recent == nil || time.Since(recent.read) > rereadDelay {
		return nil
	}
	return recent.rec
}

// onLoadPermit loads the shard's records.
func (s *shard) onLoadPermit(ctx actor.Context, msg *load) {
	s.scope.Go(ctx, func(c context.Context) any {
		c = storage.WithPriority(c, storage.PriorityHandover)
		transfers, entities := record.SplitKeys(msg.Keys)
		return &recordsListed{records: s.readEntries(c, transfers), entities: entities, ended: msg.Ended}
	})
}

// parallelReads is how many records a shard reads in parallel while it loads.
const parallelReads = 4

func (s *shard) readEntries(ctx context.Context, ids []string) []listed {
	if len(ids) == 1 { // the usual case on a data folder; a new goroutine would first have to grow its stack
		return []listed{s.readEntry(ctx, ids[0])}
	}
	out := make([]listed, len(ids))
	var reads errgroup.Group
	for first := range min(parallelReads, len(ids)) {
		reads.Go(panics.Func(ctx, func() error {
			for i := first; i < len(ids); i += parallelReads {
				out[i] = s.readEntry(ctx, ids[i])
			}
			return nil
		}))
	}
	panics.Raise(reads.Wait())
	return out
}

// readEntry reads a record, retrying while the store is unavailable.
func (s *shard) readEntry(ctx context.Context, id string) listed {
	return s.listRecord(ctx, id, func() (*record.Transfer, *errcode.Error) { return s.cfg.Records.ReadWithRetry(ctx, id) })
}

// listRecord calls read and builds an index entry from the resulting record. An invalid record is listed as a failed
// transfer.
func (s *shard) listRecord(ctx context.Context, id string, read func() (*record.Transfer, *errcode.Error)) (l listed) {
	defer func() {
		if e := panics.Recovered(recover()); e != nil {
			e.Log(s.cfg.Logger, "panic while reading record", slog.String("transfer", id))
			l = listed{entry: index.FaultyEntry(id, record.Quarantined(record.TransferAt(id), e))}
		}
	}()
	rec, err := read()
	if err != nil {
		return listed{entry: index.FaultyEntry(id, err)}
	}
	state := rec.State()
	record.UseMonotonicClock(state, time.Now())
	l.entry = index.EntryOf(state)
	if l.entry.Terminal() && !l.entry.NeedsCleanup {
		l.endedVersion = rec.Version
	}
	if l.entry.Runs() || (l.entry.WantsSlot && state.Done() > 0 && rec.Envelope.GetOwner().GetReleased()) {
		l.interrupted = &recentRecord{rec: rec, read: time.Now()}
	}
	l.ours = s.cfg.Self.Holds(rec.Envelope)
	l.held = !l.ours && s.cfg.Holds(rec)
	l.mayResume = !l.held && s.cfg.MayResume(state)
	l.entry.HasPermit = l.entry.Group() != "" && l.entry.Runs() && time.Since(state.Updated) < permitGrace
	if s.cfg.HasOtherOwner(ctx, rec.Envelope, state) {
		l.owner = new(s.cfg.Claims.Writer(rec.Envelope))
		l.held = false
	}
	return l
}

func (s *shard) onListed(ctx actor.Context, msg *recordsListed) {
	for _, l := range msg.records {
		s.addRecord(ctx, l)
	}
	for _, at := range msg.entities {
		ctx.Send(s.cfg.Registry, &entity.Listed{At: at})
		s.start(ctx, s.findOrAdd(at))
	}
	unverified := s.addSummaries(ctx, msg.ended)
	ctx.Request(s.cfg.Registry, &Loaded{Shard: s.number, Unverified: unverified})
}

// isDeleted reports whether the record was not found.
func (l *listed) isDeleted() bool {
	return l.entry.Fault != nil && l.entry.Fault.Code == errcode.NotFound
}

// addRecord adds a transfer from its record, unless it is already known or was deleted.
func (s *shard) addRecord(ctx actor.Context, l listed) {
	if _, ok := s.transfers[l.entry.ID]; ok || l.isDeleted() {
		return
	}
	t := &transferRow{row: row{fault: l.entry.Fault}}
	s.transfers[l.entry.ID] = t
	if t.fault != nil && !record.IsUnreadable(t.fault) {
		s.cfg.Logger.Error("skipping unreadable record", slog.String("transfer", l.entry.ID), slog.Any("error", t.fault))
	}
	s.applyRecord(ctx, t, l)
}

// applyRecord sets a transfer's entry from its record, and schedules the transfer if this node owns it.
func (s *shard) applyRecord(ctx actor.Context, t *transferRow, l listed) {
	e := l.entry
	t.entry = &e
	t.otherOwner = l.owner
	s.noteFault(e.ID, t.fault)
	if t.otherOwner != nil {
		s.checkOwnersLater(ctx)
	} else {
		t.entry.Requeue()
		t.interrupted = l.interrupted
	}
	if l.held && !t.entry.Terminal() {
		t.entry.Pause()
	}
	s.summarize(t, l.endedVersion)
	s.cfg.Index.Put(t.entry)
	s.scheduleExpiry(ctx, t)
	s.scheduleWake(ctx, t)
	s.reportEndAgain(t.entry)
	s.proceed(ctx, t)
	if l.mayResume && t.otherOwner == nil {
		s.wake(ctx, t)
	}
}

// reportEndAgain resends a recently finished transfer's result to its completion group, because the previous owner may
// have stopped before sending it. The group finds older results by polling.
func (s *shard) reportEndAgain(e *index.Entry) {
	if mayBeUnreported(e) {
		s.reportToCompletion(e.CompletionGroup(), e.ID, e.Phase())
	}
}

func mayBeUnreported(e *index.Entry) bool {
	return e.CompletionGroup() != "" && e.Terminal() && e.Fault == nil && time.Since(e.Finished()) < reportedAgainFor
}

// checkOwnersLater schedules a check for whether other processes that own records in this shard have stopped.
func (s *shard) checkOwnersLater(ctx actor.Context) {
	if !s.ownerCheckScheduled {
		s.ownerCheckScheduled = true
		owner.SendLater(ctx, rereadDelay, &ownersDue{})
	}
}

func (s *shard) onOwnersDue(ctx actor.Context) {
	s.ownerCheckScheduled = false
	owners := map[ownership.Owner]bool{}
	for r := range s.rows {
		if r.otherOwner != nil {
			owners[*r.otherOwner] = true
		}
	}
	if len(owners) == 0 || s.leaving {
		return
	}
	s.scope.Go(ctx, func(c context.Context) any {
		maps.DeleteFunc(owners, func(o ownership.Owner, _ bool) bool { return !s.cfg.Claims.MayTake(c, o) })
		return &ownersEnded{owners: owners}
	})
}

// onOwnersEnded rereads the records whose owners stopped, since they may have changed.
func (s *shard) onOwnersEnded(ctx actor.Context, msg *ownersEnded) {
	var ids []string
	for id, t := range s.transfers {
		if t.otherOwner != nil && t.pid == nil && msg.owners[*t.otherOwner] {
			ids = append(ids, id)
		}
	}
	s.reread(ctx, ids)
	for _, r := range s.entities {
		if r.otherOwner != nil && r.pid != nil && msg.owners[*r.otherOwner] {
			r.otherOwner = nil
			ctx.Send(r.pid, &entity.Reread{})
		}
	}
	s.checkOwnersLater(ctx)
}

func (s *shard) reread(ctx actor.Context, ids []string) {
	if len(ids) == 0 {
		return
	}
	s.scope.Go(ctx, func(c context.Context) any {
		out := &recordsRead{}
		for _, id := range ids {
			out.records = append(out.records, s.readEntry(c, id))
		}
		return out
	})
}

func (s *shard) onRead(ctx actor.Context, msg *recordsRead) {
	for _, l := range msg.records {
		t, ok := s.transfers[l.entry.ID]
		switch {
		case !ok || t.otherOwner == nil:
		case t.pid != nil: // checked again later
		case l.isDeleted():
			s.cfg.Index.Remove(t.entry)
			s.forget(ctx, t, nil)
		case l.entry.Fault != nil:
			e := l.entry
			t.fault = e.Fault
			s.noteFault(e.ID, t.fault)
			t.otherOwner = nil
			t.entry = &e
			s.cfg.Index.Put(t.entry)
		default:
			s.applyRecord(ctx, t, l)
			s.publish(t)
		}
	}
}

// publish notifies watchers of a transfer that another process has changed.
func (s *shard) publish(t *transferRow) {
	id := t.entry.ID
	ours := t.otherOwner == nil
	wanted := t.entry.Terminal()
	if s.cfg.Watched != nil {
		wanted = s.cfg.Watched(id)
	}
	if !wanted {
		return
	}
	panics.Go(s.scope, func() {
		if res := s.viewOf(s.scope, id, ours); res.Err == nil {
			s.cfg.Publish(id, res.View)
		}
	})
}
