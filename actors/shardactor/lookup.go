package shardactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// A shard may get a request for an existing transfer that it does not know, because another node accepted the transfer
// while both nodes believed that they owned the shard. The shard therefore reads the record before rejecting a request.
// (Entities do not need this: every request for an entity without an actor reads its record.)

// lookedUp is the result of reading the record of an unknown transfer.
type lookedUp struct {
	id     string
	record listed
}

// failed returns the lookup error, or nil if the transfer exists. A transfer with an invalid record counts as existing,
// and is shown as failed.
func (m *lookedUp) failed() *errcode.Error {
	if fault := m.record.entry.Fault; fault != nil && fault.Code != errcode.Quarantined {
		return fault
	}
	return nil
}

// lookUp stashes a request for an unknown transfer until its record is read. Concurrent requests share the same read.
func (s *shard) lookUp(ctx actor.Context, id string, msg any, sender *actor.PID) {
	if s.leaving {
		owner.Refuse(ctx, sender, record.NotHere(id))
		return
	}
	s.lookups[id] = append(s.lookups[id], message.Stashed{Message: msg, Sender: sender})
	if len(s.lookups[id]) > 1 {
		return
	}
	s.scope.Go(ctx, func(c context.Context) any { return &lookedUp{id: id, record: s.readOnce(c, id)} })
}

// readOnce reads a record without retrying, because the caller can retry its request.
func (s *shard) readOnce(ctx context.Context, id string) listed {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.CallTimeout)
	defer cancel()
	return s.listRecord(ctx, id, func() (*record.Transfer, *errcode.Error) { return s.cfg.Records.Read(ctx, id) })
}

// onLookedUp adds the transfer that was found, and handles the stashed requests.
func (s *shard) onLookedUp(ctx actor.Context, msg *lookedUp) {
	waiting := s.lookups[msg.id]
	delete(s.lookups, msg.id)
	dropped := !s.leaving && s.dropUnverified(msg.record) // the index may still have its outdated summary
	t, known := s.known(msg.id)
	err := msg.failed()
	switch {
	case s.leaving:
		err = record.NotHere(msg.id)
	case known && !dropped:
		err = nil // created or loaded in the meantime
	case err == nil:
		t = &transferRow{row: row{fault: msg.record.entry.Fault}}
		s.transfers[msg.id] = t
		s.applyRecord(ctx, t, msg.record)
	}
	for _, h := range waiting {
		create, again := h.Message.(*message.Create)
		switch {
		case h.Message == nil: // a lookup without a request
		case err == nil && again && t.needsRead():
			owner.Refuse(ctx, h.Sender, t.fault)
		case err == nil:
			s.handle(ctx, t, h.Message, h.Sender)
		case again && err.Code == errcode.NotFound:
			s.create(ctx, create, h.Sender) // it was deleted meanwhile
		default:
			owner.Refuse(ctx, h.Sender, err)
		}
	}
}

// handle handles a request for a known transfer.
func (s *shard) handle(ctx actor.Context, t *transferRow, msg any, sender *actor.PID) {
	switch msg := msg.(type) {
	case *message.Get:
		s.show(ctx, t, msg, sender)
	case *message.PermitRequest:
		s.handlePermitRequest(ctx, t, msg, sender)
	case *message.Create:
		s.create(ctx, msg, sender)
	default:
		s.deliver(ctx, t, msg, sender)
	}
}

// refuseLookups rejects all requests that are waiting for a record to be read.
func (s *shard) refuseLookups(ctx actor.Context) {
	for id, waiting := range s.lookups {
		for _, h := range waiting {
			owner.Refuse(ctx, h.Sender, record.NotHere(id))
		}
	}
	clear(s.lookups)
}
