package systemtest

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Phases maps each stable phase to a function that puts a transfer with ID "a" into that phase.
var Phases = map[transfer.Phase]func(b *Bubble, sys *actors.System){
	transfer.PhaseIdle: func(b *Bubble, sys *actors.System) { b.Create(sys, b.Spec("a"), false) },
	transfer.PhaseQueued: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("busy", func(s *request.Spec) { s.Priority = request.PriorityHigh }), true)
		Settle(time.Millisecond)
		b.Create(sys, b.Spec("a"), true)
	},
	transfer.PhaseRunning: func(b *Bubble, sys *actors.System) { b.Create(sys, b.Spec("a"), true) },
	transfer.PhaseCompleting: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("a"), true)
		Settle(20 * time.Second)
	},
	transfer.PhasePaused: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("a"), true)
		Settle(time.Second)
		b.Command(sys, "a", transfer.Pause{})
	},
	transfer.PhaseCompleted: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("a"), true)
		b.Await(sys, "a")
	},
	transfer.PhaseCanceled: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("a"), true)
		b.Command(sys, "a", transfer.Cancel{By: "me", Reason: "test"})
	},
	transfer.PhaseFailed: func(b *Bubble, sys *actors.System) {
		b.Create(sys, b.Spec("a"), true)
		b.Await(sys, "a")
	},
}

// InPhase runs a test while a transfer with ID "a" is held in the given phase.
func InPhase(t *testing.T, phase transfer.Phase, test func(b *Bubble, sys *actors.System)) {
	InBubble(t, 4, func(b *Bubble) {
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		refusals := map[bool]int{true: 1}[phase == transfer.PhaseFailed]
		b.Source.Script = faulttest.Optional(t, func(int, backend.Request) actorstest.Answer {
			if refusals > 0 {
				refusals--
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404, Message: "not found"}}
			}
			return actorstest.Answer{Rate: PartSize}
		})
		if phase == transfer.PhaseCompleting {
			b.Hook = func(c storagetest.Call) storagetest.Fault {
				if c.Op == storagetest.OpComplete {
					return storagetest.Fault{Delay: time.Minute}
				}
				return storagetest.Fault{}
			}
		}
		sys := b.Node()
		Phases[phase](b, sys)
		Settle(time.Second)
		b.Want(sys, "a", phase)
		test(b, sys)
	})
}
