package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// withinStatedLimits checks guarantee S22: requests and connections to the origin never exceed the configured limits.
func withinStatedLimits(v *view) Result {
	var r Result
	rate := v.Run.OriginRate
	if rate == 0 {
		return r
	}
	prompt := slices.DeleteFunc(slices.Clone(v.Serves), v.heldByRoute)
	for i, e := range prompt {
		if i >= rate && e.At-prompt[i-rate].At < time.Second && !v.startedAnew(prompt[i-rate].At, e.At) {
			r.violate(e.At, "the origin", "more than the stated %d requests have begun within a second", rate)
		}
	}
	var open []*history.Event
	for _, e := range v.Serves {
		if v.heldByRoute(e) && e.Serve.Bytes == 0 && e.End == e.At {
			continue // the node abandoned the request and released its connection
		}
		open = slices.DeleteFunc(open, func(earlier *history.Event) bool { return earlier.End <= e.At })
		open = append(open, e)
		if len(open) > v.Run.OriginConnections {
			r.violate(e.At, "the origin", "%d requests are in progress, and the limit is %d", len(open), v.Run.OriginConnections)
		}
	}
	return r.of(len(v.Serves), "requests")
}

// heldByRoute reports whether a request was held up by a network outage. The simulated network delivers all such
// requests at the moment the outage ends, so they look like a burst although they were sent earlier.
func (v *view) heldByRoute(request *history.Event) bool {
	return slices.ContainsFunc(v.Faults, func(e *history.Event) bool {
		return e.Fault.Is(history.FaultNoRoute) && e.End == request.At
	})
}

// startedAnew reports whether a node started between from and to while no other node was ready. Rate limit state is not
// persisted, so such a node does not know about earlier requests.
func (v *view) startedAnew(from, to time.Duration) bool {
	ready := map[string]bool{}
	for _, e := range v.Processes {
		if e.Process.Step == history.StepReady {
			ready[e.Node] = true
			continue
		}
		delete(ready, e.Node)
		if e.Process.Step == history.StepStart && len(ready) == 0 && from <= e.At && e.At <= to {
			return true
		}
	}
	return false
}
