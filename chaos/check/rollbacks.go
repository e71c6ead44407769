package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// struck reports whether a kind of fault was in place at some time between from and to.
func (v *view) struck(kind string, from, to time.Duration) bool {
	return slices.ContainsFunc(v.Faults, func(e *history.Event) bool { return e.Fault.Is(kind) && e.At <= to && from <= e.Until() })
}

// rolledBack reports whether a rollback may have undone a write between from and to.
func (v *view) rolledBack(from, to time.Duration) bool {
	return v.struck(history.FaultRollback, from, to)
}

// forgotten reports whether a sync may not know that a file is its own: the source has had the file only
// between two observations, and a rollback may have undone the record of its copy.
func (v *view) forgotten(sync, path string) bool {
	wrote := func(c *history.Change) bool { return slices.Contains(c.Written, path) }
	return slices.ContainsFunc(v.rounds, func(r *round) bool {
		return r.ID == sync && r.rolledBack && r.source[path] == 0 && slices.ContainsFunc(r.changes, wrote)
	})
}

// undone reports whether a rollback may have undone a write that gave a transfer one of some phases.
func (v *view) undone(id string, phases ...string) bool {
	return slices.ContainsFunc(v.Stores, func(e *history.Event) bool {
		return slices.Contains(phases, e.Store.Phase) && idOf(e.Store.Key) == id && v.rolledBack(e.At, e.End)
	})
}
