package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/completionactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// A shard knows most ended records only by their summaries (see [index.Summaries]). A request for
// such a record reads it from the store, as for any record without an actor.

// verifyDelay lets the interrupted transfers of a takeover resume before ended records are read.
const verifyDelay = 2 * time.Second

// recordsVerified has the records of summaries that were unverified.
type recordsVerified struct{ records []listed }

// addSummaries adds the transfers, completion groups and tasks that have ended, and starts reading
// the records of unverified summaries. It reports whether any summary is unverified.
func (s *shard) addSummaries(ctx actor.Context, ended []index.Summary) (unverified bool) {
	var ids []string
	for i := range ended {
		summary := &ended[i]
		if summary.Entry == nil {
			s.addEndedEntity(ctx, summary)
			continue
		}
		t := &transferRow{entry: summary.Entry, unverified: summary.Unverified}
		s.transfers[t.entry.ID] = t
		s.cfg.Index.Put(t.entry)
		if t.unverified {
			ids = append(ids, t.entry.ID)
			continue
		}
		s.scheduleExpiry(ctx, t)
		s.reportEndAgain(t.entry)
	}
	if len(ids) > 0 {
		s.scope.Go(ctx, func(c context.Context) any { return s.readUnverified(c, ids) })
	}
	return len(ids) > 0
}

// addEndedEntity adds an entity that needs no actor until it expires. An entity that has just ended
// gets an actor, which reports the end again.
func (s *shard) addEndedEntity(ctx actor.Context, summary *index.Summary) {
	ctx.Send(s.cfg.Registry, &entity.Listed{At: summary.At})
	r := s.findOrAdd(summary.At)
	if time.Since(summary.Finished()) < 2*completionactor.MemberCheckInterval {
		s.start(ctx, r)
		return
	}
	r.schedule(ctx, r.expiry.At(summary.Finished(), time.Now(), s.cfg.Entities.Retention))
}

// readUnverified reads records one after another, in only a few shards at a time.
func (s *shard) readUnverified(ctx context.Context, ids []string) *recordsVerified {
	out := &recordsVerified{}
	_ = retry.Sleep(ctx, verifyDelay) // the select handles the end of ctx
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
		if s.dropUnverified(l) { // otherwise a request has read the record meanwhile
			s.addRecord(ctx, l)
		}
	}
	ctx.Request(s.cfg.Registry, &verified{Shard: s.number})
}

// dropUnverified removes an unverified or unreadable transfer whose record was read or found to be deleted, and
// reports whether it removed the transfer. Unless the record was deleted, the caller adds the
// transfer again.
func (s *shard) dropUnverified(l listed) bool {
	t := s.transfers[l.entry.ID]
	fault := l.entry.Fault
	if t == nil || !t.needsRead() || (fault != nil && fault.Code != errcode.NotFound && fault.Code != errcode.Quarantined) {
		return false
	}
	delete(s.transfers, l.entry.ID)
	s.noteFault(l.entry.ID, fault)
	if fault != nil {
		s.cfg.Index.Remove(t.entry)
	}
	if l.endedVersion == "" {
		s.forgetSummary(l.entry.ID)
	}
	return true
}

// known returns a transfer, and false if its record must be read before the transfer may handle a
// request.
func (s *shard) known(id string) (*transferRow, bool) {
	t, ok := s.transfers[id]
	return t, ok && !t.needsRead()
}

// summarize keeps the summary of a transfer. version is the version of its ended record, or "" if
// there is none.
func (s *shard) summarize(t *transferRow, version storage.Version) {
	if version != "" && t.fault == nil && !t.purged && t.entry.Terminal() {
		s.cfg.Summaries.Add(index.TransferSummary(t.entry, version))
	}
}

func (s *shard) forgetSummary(id string) {
	s.cfg.Summaries.Remove(record.Address{Kind: record.KindTransfer, ID: id})
}

// summarizeEntity keeps the summary of an idle completion group or task. An idle entity of these
// kinds has either ended or does not exist.
func (s *shard) summarizeEntity(r *entityRow, msg *entity.Idle) {
	switch {
	case msg.Absent:
		s.cfg.Summaries.Remove(r.at)
	case (r.at.Kind == record.KindCompletion || r.at.Kind == record.KindTask) && !msg.Until.IsZero():
		s.cfg.Summaries.Add(index.EntitySummary(r.at, r.expiry.Finished(), msg.Version))
	}
}
