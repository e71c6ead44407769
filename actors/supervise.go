package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/transfer/errcode"
)

// HandleFailure supervises the top-level actors. A node cannot work without its registry or its
// lease, so a failure of either actor stops the node. Any other actor is restarted together with
// all work that depends on it, just as when the node loses its lease.
func (s *System) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, crashes *actor.RestartStatistics, reason, _ any) {
	crashes.Fail()
	if child.Equal(s.registry) || child.Equal(s.holder) || crashes.NumberOfFailures(owner.Memory) > owner.CrashLimit {
		sup.StopChildren(child)
		s.fail(errcode.Errorf(errcode.Internal, "actor %s failed: %v", child.Id, reason))
		return
	}
	sup.RestartChildren(child)
	if r := s.routes.Load(); r != nil {
		s.setRoutes(r)
	}
	s.actors.Root.Send(s.holder, &ownership.RestartWork{})
}
