package shardactor

import (
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/actors/transferactor"
)

// onStopAll stops the shard gracefully.
func (s *shard) onStopAll(ctx actor.Context, msg *message.StopAll) {
	s.leaving = true
	s.postponedStop = msg
	s.stopEntities(ctx, msg)
	s.maybeLeave(ctx)
}

// stopTransfers forwards the shard's stop request to its transfers. If the node is not shutting down, it first waits
// for any new records to be written. The shard cannot move before those writes finish, which may take a while, so the
// transfers might as well keep running.
func (s *shard) stopTransfers(ctx actor.Context) {
	msg := s.postponedStop
	if msg == nil || (msg.NodeStays && s.creates()) {
		return
	}
	s.postponedStop = nil
	for _, id := range slices.Sorted(maps.Keys(s.transfers)) {
		switch t := s.transfers[id]; {
		case !t.isActive():
		case t.restarting:
			// An actor that is waiting to be restarted has nothing to save and would not see the request for a long
			// time, so stop it directly.
			t.stop(ctx)
		default:
			ctx.Send(t.pid, msg)
		}
	}
}

// creates reports whether any new transfer's record is being written.
func (s *shard) creates() bool {
	for _, t := range s.transfers {
		if t.writing {
			return true
		}
	}
	return false
}

// onReleased stops a released transfer's actor.
func (s *shard) onReleased(ctx actor.Context, msg *transferactor.Released) {
	if t, ok := s.transfers[msg.ID]; ok && t.pid != nil {
		t.poison(ctx)
	}
}

func (s *shard) maybeLeave(ctx actor.Context) {
	if !s.leaving {
		return
	}
	s.stopTransfers(ctx)
	if len(s.actors) == 0 && !s.creates() {
		ctx.Request(s.cfg.Registry, &empty{Shard: s.number})
	}
}

// onStopping fails all pending requests and withdraws all slot requests. It also blocks new actors: the shard keeps
// receiving messages until its children have stopped, and nothing would stop a child that it started now.
func (s *shard) onStopping(ctx actor.Context) {
	s.leaving = true
	s.scope.Stop()
	s.releaseAll(ctx)
	for _, t := range s.transfers {
		for _, h := range t.unstash() {
			s.refuse(ctx, t, h.Message, h.Sender)
		}
		if t.creator != nil {
			ctx.Send(t.creator.to, &message.Result{Err: record.OutcomeUnknown(t.entry.ID)})
		}
	}
	for _, r := range s.entities {
		for _, h := range r.unstash() {
			owner.Refuse(ctx, h.Sender, record.NotHere(r.at.ID))
		}
	}
	s.refuseLookups(ctx)
	s.forgetUnreadable()
}

// onStopped clears slot requests, timers and metrics, including any that were created while the shard was stopping.
func (s *shard) onStopped(ctx actor.Context) {
	s.releaseAll(ctx)
	s.retention.next.stop()
	s.waking.next.stop()
	s.waking.timeout.stop()
	for _, t := range s.transfers {
		s.takeCachedRecord(t)
	}
	for _, r := range s.entities {
		r.schedule(ctx, time.Time{})
		s.stopMonitoring(r)
	}
}

func (s *shard) releaseAll(ctx actor.Context) {
	ctx.Send(s.cfg.Admission, &admission.ReleaseAll{ReplyTo: ctx.Self(), IDs: slices.Collect(maps.Keys(s.transfers))})
}
