package admission

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/invariants/invariantstest"
	"godwit/transfer/namespace"
)

// delivery is a fake actor context that delivers one message without an actor system.
type delivery struct {
	actor.Context
	message any
}

func (d delivery) Message() any { return d.message }

func TestRecountDetectsWrongCounter(t *testing.T) {
	for want, seed := range map[string]func(*scheduler){
		`host "h": jobs`:            func(s *scheduler) { s.host("h").connections++ },
		`namespace "default": jobs`: func(s *scheduler) { s.byNamespace[namespace.Default].queued-- },
		"running jobs by class":     func(s *scheduler) { s.inClass[awaitingResponse]++ },
		"blocked hosts":             func(s *scheduler) { clear(s.blockedHosts) },
	} {
		node := &slots{scheduler: newScheduler(2, 1)}
		node.scheduler.add(newRequest("running"))
		node.scheduler.add(newRequest("blocked"))
		node.scheduler.admit(at(0))
		step := func() { node.Receive(delivery{message: &Release{ID: "unknown"}}) }
		step()
		seed(node.scheduler)
		invariantstest.WantViolation(t, want, step)
	}
}
