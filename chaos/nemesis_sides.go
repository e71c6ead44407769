package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"godwit/chaos/proxy"
	"godwit/chaos/servers"
	"godwit/storage/backend/webtest"
)

// storeNemeses make the store respond incorrectly, late or not at all.
var storeNemeses = []Nemesis{
	{
		Kind:   "store.unavailable",
		About:  "a storm of 503, 500 or 429",
		Needs:  needObjects,
		Weight: 5,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Refuse, Chance: 0.4}),
	},
	{
		Kind:   "store.before",
		About:  "connections end before anything is done",
		Needs:  needObjects,
		Weight: 5,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Drop, Chance: 0.15}),
	},
	{
		Kind:   "store.lost",
		About:  "what is asked for is done, and the answer is lost",
		Needs:  needObjects,
		Weight: 9,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Lose, Chance: 0.15}),
	},
	{
		Kind:   "store.after",
		About:  "what is asked for is done, and told as a 500",
		Needs:  needObjects,
		Weight: 4,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Refuse, After: true, Status: 500, Chance: 0.15}),
	},
	{
		Kind:   "store.hang",
		About:  "calls are done and not answered",
		Needs:  needObjects,
		Weight: 4,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Hang, After: true, Chance: 0.15}),
	},
	{
		Kind:   "store.conflict",
		About:  "conditional writes are answered with 409",
		Needs:  needState,
		Weight: 4,
		Plan: planStoreFault(proxy.Rule{
			Ops:    []string{"put"},
			Scope:  proxy.State,
			Do:     proxy.Refuse,
			Status: 409,
			Chance: 0.3,
		}),
	},
	{
		Kind:   "store.lostrace",
		About:  "conditional writes are answered with 412 although nobody else wrote",
		Needs:  needState,
		Weight: 2,
		Plan: planStoreFault(proxy.Rule{
			Ops:    []string{"put"},
			Scope:  proxy.State,
			Do:     proxy.Refuse,
			Status: 412,
			Chance: 0.05,
		}),
	},
	{
		Kind:   "store.duplicate",
		About:  "writes of records arrive again after later ones",
		Needs:  needState,
		Weight: 4,
		Plan:   planStoreFault(proxy.Rule{Ops: []string{"put"}, Scope: proxy.State, Do: proxy.Duplicate, Chance: 0.3}),
	},
	{
		Kind:   "store.expire",
		About:  "uploads are gone when their next part comes",
		Needs:  needObjects | needParts,
		Weight: 3,
		Plan: planStoreFault(proxy.Rule{
			Ops:    []string{"upload.part"},
			Do:     proxy.Refuse,
			Status: 404,
			Code:   "NoSuchUpload",
			Chance: 0.05,
		}),
	},
	{
		Kind:   "store.complete",
		About:  "a publication is answered with 200 and an error in the body",
		Needs:  needObjects | needParts,
		Weight: 4,
		Plan: planStoreFault(proxy.Rule{
			Ops:    []string{"upload.complete"},
			Do:     proxy.Refuse,
			Status: 200,
			After:  true,
			Chance: 0.5,
		}),
	},
	{
		Kind:   "store.truncate",
		About:  "answers end in the middle of their body",
		Needs:  needObjects,
		Weight: 3,
		Plan:   planStoreFault(proxy.Rule{Do: proxy.Truncate, Chance: 0.2}),
	},
	{
		Kind:   "store.slow",
		About:  "calls take a second longer",
		Needs:  needObjects,
		Weight: 4,
		Plan:   planStoreFault(proxy.Rule{Delay: proxy.Delay{Min: time.Second}}),
	},
	{
		Kind:   "store.tails",
		About:  "one call in fifty takes 1 to 6 s longer",
		Needs:  needState,
		Weight: 5,
		Plan: planTimedStoreFault(5, 20, proxy.Rule{
			Scope:  proxy.State,
			Chance: 0.02,
			Delay:  proxy.Delay{Min: time.Second, Max: 6 * time.Second},
		}),
	},
	{
		Kind:   "store.throttle",
		About:  "calls above 20 per second get 503 SlowDown",
		Needs:  needState,
		Weight: 5,
		Plan:   planTimedStoreFault(5, 20, proxy.Rule{Scope: proxy.State, Do: proxy.Refuse, Limit: 20}),
	},
	{
		Kind:   "store.outage",
		About:  "all calls of all nodes get 503 for up to 30 s",
		Needs:  needState,
		Weight: 3,
		Plan:   planTimedStoreFault(2, 30, proxy.Rule{Scope: proxy.State, Do: proxy.Refuse, Code: "ServiceUnavailable"}),
	},
	{
		Kind:   "store.silent",
		About:  "no call of any node gets a response for up to 30 s",
		Needs:  needState,
		Weight: 2,
		Plan:   planTimedStoreFault(2, 30, proxy.Rule{Scope: proxy.State, Do: proxy.Hang}),
	},
	{
		Kind:   "store.keys",
		About:  "the keys for the state store have expired",
		Needs:  needState,
		Weight: 4,
		Plan: planTimedStoreFault(1, 10, proxy.Rule{
			Scope:  proxy.State,
			Do:     proxy.Refuse,
			Status: 400,
			Code:   "ExpiredToken",
		}),
	},
}

func planStoreFault(rule proxy.Rule) func(*mix, *mathrand.Rand) *plannedFault {
	return planTimedStoreFault(2, 12, rule)
}

// planTimedStoreFault returns a Plan function that applies a proxy rule for a random time. The
// arguments from and to bound that time, in seconds.
func planTimedStoreFault(from, to float64, rule proxy.Rule) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		hold := m.lasts(dice, from, to)
		if !m.room() {
			return nil
		}
		return &plannedFault{
			hold:   hold,
			detail: fmt.Sprintf("for %.1f s", hold.Seconds()),
			afresh: rule.Status == 404,
			begin:  func(context.Context) (undo, error) { return m.disturb(rule), nil },
		}
	}
}

// sideNemeses inject faults into origins, the upload server and webhook receivers.
var sideNemeses = []Nemesis{
	{
		Kind:   "origin.reset",
		About:  "the origin ends connections in the middle of bodies",
		Weight: 4,
		Plan:   planOriginFault(servers.Reset),
	},
	{
		Kind:   "origin.change",
		About:  "the content changes in the middle of a body, and its ETag",
		Weight: 3,
		Plan:   planOriginFault(servers.Change),
	},
	{Kind: "origin.whole", About: "the origin ignores Range", Weight: 2, Plan: planOriginFault(servers.Whole)},
	{
		Kind:   "origin.busy",
		About:  "the origin answers 503 with Retry-After",
		Weight: 3,
		Plan:   planOriginFault(servers.Busy),
	},
	{
		Kind:   "origin.throttle",
		About:  "the origin answers 429 without Retry-After",
		Weight: 3,
		Plan:   planOriginFault(servers.Throttle),
	},
	{
		Kind:   "origin.wrong",
		About:  "the origin sends another range than it was asked for",
		Weight: 2,
		Plan:   planOriginFault(servers.Wrong),
	},
	{
		Kind:   "origin.stall",
		About:  "the origin stops in the middle of bodies",
		Weight: 2,
		Plan:   planOriginFault(servers.Stall),
	},
	{
		Kind:   "far.cut",
		About:  "the server of uploads resets connections, or takes everything and resets them",
		Weight: 3,
		Plan:   planFarFault,
	},
	{
		Kind:   "receiver.refused",
		About:  "webhooks are answered with 503",
		Weight: 3,
		Plan:   planHooksFault(servers.Refused),
	},
	{
		Kind:   "receiver.dropped",
		About:  "webhooks are taken, and the connection is closed without an answer",
		Weight: 3,
		Plan:   planHooksFault(servers.Dropped),
	},
}

func planOriginFault(f servers.Fault) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		every := 1 + dice.IntN(3)
		hold := m.lasts(dice, 2, 8)
		if !m.origin.Begin(f, every) {
			return nil // only one origin fault at a time
		}
		var hits []string
		return &plannedFault{
			side:   true,
			hold:   hold,
			detail: fmt.Sprintf("one of %d answers for %.1f s", every, hold.Seconds()),
			afresh: servers.OnceOnly[f],
			begin: func(context.Context) (undo, error) {
				return func(context.Context) error { hits = m.origin.End(); return nil }, nil
			},
			hit: func() []string { return hits },
		}
	}
}

func planFarFault(m *mix, dice *mathrand.Rand) *plannedFault {
	kind := []webtest.SinkFaultKind{webtest.FaultCut, webtest.FaultLost}[dice.IntN(2)]
	at := dice.Int64N(m.opts.Size / 8)
	times := 1 + dice.IntN(4)
	hold := m.lasts(dice, 2, 8)
	return &plannedFault{
		side:   true,
		hold:   hold,
		detail: fmt.Sprintf("%d requests", times),
		begin: func(context.Context) (undo, error) {
			m.far.Fault(webtest.SinkFault{Kind: kind, Method: "PUT", At: at, Times: times})
			return func(context.Context) error { m.far.Heal(); return nil }, nil
		},
	}
}

func planHooksFault(fault servers.Reply) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		every := 1 + dice.IntN(2)
		hold := m.lasts(dice, 3, 12)
		return &plannedFault{
			side:   true,
			hold:   hold,
			detail: fmt.Sprintf("one of %d for %.1f s", every, hold.Seconds()),
			begin: func(context.Context) (undo, error) {
				m.hooks.Set(fault, every)
				return func(context.Context) error { m.hooks.Set(servers.Taken, 1); return nil }, nil
			},
			hit: func() []string { return nil },
		}
	}
}
