package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// faultActive reports whether a fault of the given kind was active at any time between from and to.
func (v *view) faultActive(kind string, from, to time.Duration) bool {
	return slices.ContainsFunc(v.Faults, func(e *history.Event) bool { return e.Fault.Is(kind) && e.At <= to && from <= e.Until() })
}

// rolledBack reports whether a state store rollback, including the recovery from it, overlaps the interval between from
// and to.
func (v *view) rolledBack(from, to time.Duration) bool {
	return v.faultActive(history.FaultRollback, from, to)
}

// lost reports whether a state store rollback may have undone a write made between from and to.
func (v *view) lost(from, to time.Duration) bool { return v.rolledBack(from+history.ReplicaRest, to) }

// forgotten reports whether a sync may have lost track of a file version that it copied. This can happen if the file
// was removed from the source before it was seen at the destination, and a rollback may have erased the sync's record
// of the copy.
func (v *view) forgotten(sync, path string, version int) bool {
	observed := slices.ContainsFunc(v.rounds, func(r *round) bool {
		return r.ID == sync && r.source[path] == version && r.Files[path] == version
	})
	var written time.Duration
	for _, e := range v.Changes {
		switch c := e.Change; {
		case c.Sync != sync:
		case c.Version == version:
			written = e.At
		case c.Version > version && slices.Contains(c.Removed, path):
			return !observed && v.lost(written, e.Until())
		}
	}
	return false
}

// undone reports whether a rollback may have undone a write that moved a transfer to the given phase.
func (v *view) undone(id, phase string) bool {
	return slices.ContainsFunc(v.Stores, func(e *history.Event) bool {
		return e.Store.Phase == phase && idOf(e.Store.Key) == id && v.lost(e.At, e.End)
	})
}
