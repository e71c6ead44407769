package history

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// History holds all events of a run. Callers must not modify the values that it returns.
type History struct {
	// Run holds the parameters of the run, or is zero if the history has none.
	Run Run
	// Events holds all events, ordered by start time.
	Events []Event
	// These fields hold the events of each kind, in the same order as Events. Faults are also
	// ordered by start time.
	Faults, Days, Processes, Calls, Stores, Serves, Deliveries,
	Looks, Sweeps, Samples, Transfers, Groups, Findings, Changes, Syncs, Advances, Accesses, Writes, Inboxes []*Event

	lives map[string][]Life
}

// Life describes the lifetime of a single node process, from start to exit.
type Life struct {
	Node string
	// Number counts the node's processes, starting at 1.
	Number int
	// Start, Ready and End are when the process started, became ready and ended. Ready is 0 if the
	// process never became ready. If the process was still running at the end of the history, Ended
	// is false and End is the end of the history.
	Start, Ready, End time.Duration
	Ended             bool
	// Code and Wanted describe how the process exited, as in [Process].
	Code   int
	Wanted bool
}

// New creates a history from events in any order. It takes ownership of the slice.
func New(events []Event) *History {
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	h := &History{Events: events, lives: map[string][]Life{}}
	for i := range events {
		h.file(&events[i])
	}
	h.live()
	return h
}

// file appends an event to the list for its kind.
func (h *History) file(e *Event) {
	add := func(list *[]*Event) { *list = append(*list, e) }
	switch {
	case e.Run != nil:
		h.Run = *e.Run
	case e.Fault != nil:
		add(&h.Faults)
	case e.Day != nil:
		add(&h.Days)
	case e.Process != nil:
		add(&h.Processes)
	case e.Call != nil:
		add(&h.Calls)
	case e.Store != nil:
		add(&h.Stores)
	case e.Serve != nil:
		add(&h.Serves)
	case e.Delivery != nil:
		add(&h.Deliveries)
	case e.Look != nil:
		add(&h.Looks)
	case e.Sweep != nil:
		add(&h.Sweeps)
	case e.Sample != nil:
		add(&h.Samples)
	case e.Transfer != nil:
		add(&h.Transfers)
	case e.Group != nil:
		add(&h.Groups)
	case e.Finding != nil:
		add(&h.Findings)
	case e.Change != nil:
		add(&h.Changes)
	case e.Sync != nil:
		add(&h.Syncs)
	case e.Advance != nil:
		add(&h.Advances)
	case e.Access != nil:
		add(&h.Accesses)
	case e.Write != nil:
		add(&h.Writes)
	case e.Inbox != nil:
		add(&h.Inboxes)
	}
}

// live populates h.lives from the process start and exit events.
func (h *History) live() {
	end := h.End()
	for _, e := range h.Processes {
		all := h.lives[e.Node]
		if e.Process.Step == StepStart {
			h.lives[e.Node] = append(all, Life{Node: e.Node, Number: len(all) + 1, Start: e.At, End: end})
			continue
		}
		if len(all) == 0 {
			continue
		}
		last := &all[len(all)-1]
		switch e.Process.Step {
		case StepReady:
			last.Ready = e.At
		case StepEnd:
			last.End = e.At
			last.Ended = true
			last.Code = e.Process.Code
			last.Wanted = e.Process.Wanted
		}
	}
}

// End returns the latest end time of any event.
func (h *History) End() time.Duration {
	var end time.Duration
	for i := range h.Events {
		end = max(end, h.Events[i].Until())
	}
	return end
}

// Until returns the event's end time, or its start time if End is not set.
func (e *Event) Until() time.Duration { return max(e.At, e.End) }

// Nodes returns the sorted names of all nodes that were ever started.
func (h *History) Nodes() []string { return slices.Sorted(maps.Keys(h.lives)) }

// Lives returns a node's processes in start order.
func (h *History) Lives(node string) []Life { return h.lives[node] }

// LifeAt returns the process that a node was running at the given time, or nil if there was none.
func (h *History) LifeAt(node string, at time.Duration) *Life {
	all := h.lives[node]
	for i := range slices.Backward(all) {
		if all[i].Start <= at && at <= all[i].End {
			return &all[i]
		}
	}
	return nil
}

// Healed returns the end time of the last fault, or 0 if there were no faults.
func (h *History) Healed() time.Duration {
	var last time.Duration
	for _, e := range h.Faults {
		last = max(last, e.Until())
	}
	return last
}
