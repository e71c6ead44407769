package shardactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
)

// This file updates rows whose records another process on the same data folder has written.

// changesRead carries the changed records, and the entries that their rows had before the reads.
type changesRead struct {
	records []listed
	before  []*index.Entry
	sender  *actor.PID
}

// onRecordsChanged starts reading the changed records of this shard.
func (s *shard) onRecordsChanged(ctx actor.Context, msg *message.RecordsChanged) {
	ids, entities := record.SplitKeys(msg.Keys)
	for _, at := range entities {
		s.onEntityChanged(ctx, at)
	}
	read := &changesRead{sender: ctx.Sender()}
	for _, id := range ids {
		read.before = append(read.before, s.cfg.Index.Entry(id))
	}
	s.scope.Go(ctx, func(c context.Context) any {
		read.records = s.readEntries(c, ids)
		return read
	})
}

func (s *shard) onEntityChanged(ctx actor.Context, at record.Address) {
	if s.entities[at] == nil && at.Kind == record.KindBatch {
		return // only its sync asks for it
	}
	r := s.findOrAdd(at)
	r.otherOwner = nil
	r.absent = false
	ctx.Send(s.cfg.Registry, &entity.Listed{At: at})
	if r.isActive() {
		ctx.Send(r.pid, &entity.Changed{})
	}
	s.deliverEntity(ctx, r, nil, nil) // starts the actor, or keeps it from being passivated with its old state
}

// onChangesRead updates the rows. It responds with the keys of those that were in use, which must be read again later.
func (s *shard) onChangesRead(ctx actor.Context, msg *changesRead) {
	postponed := &message.RecordsChanged{}
	for i, l := range msg.records {
		id := l.entry.ID
		t, known := s.find(id)
		switch {
		case l.ours, s.leaving, l.isDeleted() && !known:
		case known && (t.pid != nil || t.writing), s.cfg.Index.Entry(id) != msg.before[i]:
			postponed.Keys = append(postponed.Keys, record.TransferKey(id))
		case l.isDeleted():
			s.cfg.Index.Remove(t.entry)
			s.forget(ctx, t, nil)
		case known:
			s.takeCachedRecord(t)
			t.fault = l.entry.Fault
			t.unverified = false
			t.expiry = nil
			s.applyRecord(ctx, t, l)
			s.publish(t)
		default:
			s.addRecord(ctx, l)
			s.publish(s.transfers[id])
		}
	}
	ctx.Send(msg.sender, postponed)
}
