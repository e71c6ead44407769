package shardactor

import (
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// An unreadable record is reread on each request and whenever the encryption keys change, because a user may have
// removed it, restored it, or added its key.

// unreadableRecheck is the interval at which unreadable records are reread even without a request.
const unreadableRecheck = 5 * time.Minute

// recheckDue makes a shard reread its unreadable records.
type recheckDue struct{}

// setUnreadable marks a record as unreadable for the given reason. A nil reason clears the mark.
func (s *shard) setUnreadable(at record.Address, why *errcode.Error) {
	_, was := s.unreadable[at]
	switch {
	case why != nil:
		if !was && !s.cfg.OnDemand { // a command that needs the record reports the error itself
			s.cfg.Logger.Error("skipping unreadable record", slog.String("record", at.String()), slog.Any("error", why))
		}
		s.unreadable[at] = struct{}{}
		s.recheckLater()
		s.cfg.OnUnreadable(at, record.ReasonOf(why))
	case was:
		delete(s.unreadable, at)
		s.cfg.OnUnreadable(at, "")
	}
}

// noteFault marks a transfer's record as unreadable if fault is an unreadable-record error, and clears the mark
// otherwise.
func (s *shard) noteFault(id string, fault *errcode.Error) {
	if !record.IsUnreadable(fault) {
		fault = nil
	}
	s.setUnreadable(record.TransferAt(id), fault)
}

// onEntityFaulty stops an entity whose record could not be loaded.
func (s *shard) onEntityFaulty(ctx actor.Context, msg *entity.Faulty) {
	r := s.entities[msg.At]
	if r == nil || r.pid == nil {
		return
	}
	if !r.stopping {
		r.poison(ctx)
	}
	s.stopMonitoring(r)
	if !record.IsUnreadable(msg.Err) {
		s.cfg.Logger.Error("skipping unreadable record", slog.String("record", msg.At.String()), slog.Any("error", msg.Err))
		r.fault = msg.Err
		return
	}
	r.absent = false
	r.schedule(ctx, time.Time{})
	s.setUnreadable(msg.At, msg.Err)
}

func (s *shard) recheckLater() {
	if s.recheck == nil && len(s.unreadable) > 0 && !s.leaving {
		send := func() { s.root.Send(s.self, &recheckDue{}) }
		s.recheck = time.AfterFunc(unreadableRecheck, panics.Guard(s.scope, send))
	}
}

func (s *shard) onRecheckDue(ctx actor.Context) {
	s.recheck = nil
	s.recheckLater()
	s.readUnreadable(ctx)
}

// readUnreadable retries reading all unreadable records.
func (s *shard) readUnreadable(ctx actor.Context) {
	for at := range s.unreadable {
		if at.Kind == record.KindTransfer {
			s.lookUp(ctx, at.ID, nil, nil)
		} else {
			s.start(ctx, s.findOrAdd(at))
		}
	}
}

// forgetUnreadable clears all unreadable marks. The shard's next owner will report those records.
func (s *shard) forgetUnreadable() {
	entity.StopTimers(s.recheck)
	for at := range s.unreadable {
		s.setUnreadable(at, nil)
	}
}
