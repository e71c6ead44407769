package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/ownership"
	"godwit/transfer/errcode"
)

// guardian supervises the top-level actors. A node cannot run without its registry or lease actor, so it stops if
// either fails. Any other actor is restarted along with all jobs that depend on it, as if the node had lost its lease.
type guardian struct{ *System }

// HandleFailure implements [actor.SupervisorStrategy].
func (g *guardian) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, crashes *actor.RestartStatistics, reason, _ any) {
	crashes.Fail()
	essential := child.Equal(g.actors.Registry.PID) || child.Equal(g.actors.Lease.PID)
	if essential || crashes.NumberOfFailures(owner.CrashWindow) > owner.CrashLimit {
		sup.StopChildren(child)
		g.fail(errcode.Errorf(errcode.Internal, "actor %s failed: %v", child.Id, reason))
		return
	}
	sup.RestartChildren(child)
	if t := g.router.Topology(); t != nil {
		g.announce(t)
	}
	g.actors.Lease.Send(&ownership.RestartWork{})
}
