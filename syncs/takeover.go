package syncs

import (
	"slices"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Takeover describes what must happen before a new sync is created, given that only one sync may delete files at a
// destination. The zero value means that the sync can be created right away.
type Takeover struct {
	// Change is set if the sync takes over another sync's index.
	Change *plan.SourceChange
	// Busy is the name of a sync that must become idle before DecideTakeover is called again, or "" if there is none.
	// Cancel is true if that sync's run must be canceled first.
	Busy   string
	Cancel bool
}

// MayHaveRivals reports whether [DecideTakeover] depends on the other syncs.
func MayHaveRivals(s *plan.Spec, replace bool) bool { return s.Delete != "" && (replace || !s.DryRun) }

// DecideTakeover decides whether a sync can be created, given all syncs in its namespace. It rejects a sync that would
// delete files in the same location as another sync, unless it can take over from that sync. A dry run is never
// rejected and does not affect the other sync. See [Sync] for onDemand.
func DecideTakeover(spec *plan.Spec, replace bool, all []*State, onDemand bool) (Takeover, *errcode.Error) {
	own, rivals := rivalsOf(spec, all)
	if !MayHaveRivals(spec, replace) || len(rivals) == 0 {
		return Takeover{}, nil
	}
	other := rivals[0]
	fresh := own == nil || (len(own.Index) == 0 && own.Active() == nil)
	succeeds := replace && fresh && len(rivals) == 1 && spec.IsSuccessorOf(&other.Spec)
	busy := other.hasUnfinishedRun()
	// On an on-demand node, the other sync is paused because its command was interrupted. The user has since run the
	// command with a new source, so the interrupted run may be canceled.
	paused := other.Interrupted || other.Paused
	interrupted := onDemand && paused
	// A stalled run may be canceled too, because the new sync supersedes everything that it has yet to copy. If the new
	// sync were rejected instead, an hourly job would deliver the first snapshot taken during an outage rather than the
	// latest.
	stalled := other.Stalled && !other.Paused
	abandoned := interrupted || stalled
	mayHandOver := abandoned || !other.Paused
	switch {
	case slices.ContainsFunc(rivals, func(r *State) bool { return r.SourceChange.BlocksRuns() }):
		return Takeover{Busy: other.Spec.Name}, nil
	case spec.DryRun && succeeds:
		return Takeover{Change: other.Handover(spec)}, nil
	case spec.DryRun:
		return Takeover{}, nil
	case !succeeds:
		return Takeover{}, errRival(other.Spec.Name, "; omit --delete, exclude the inner folder from the outer sync, remove that sync with 'godwit sync rm %[1]s', "+
			"or give it the new source with 'godwit sync create %[1]s SRC DST --delete --replace'")
	case !busy && mayHandOver:
		return Takeover{Change: other.Handover(spec)}, nil
	case !abandoned:
		return Takeover{}, errRival(other.Spec.Name,
			" and is running or paused; wait for it to finish, or remove it with 'godwit sync rm %[1]s'")
	}
	return Takeover{Busy: other.Spec.Name, Cancel: true}, nil
}

// StillBusy returns the error to report if the caller gives up waiting for the sync named t.Busy to become idle.
func (t Takeover) StillBusy() *errcode.Error {
	return errRival(t.Busy, " and is still busy; try again")
}

// errRival returns the error for a conflict with another sync. rest may refer to that sync's name as %[1]s.
func errRival(name, rest string) *errcode.Error {
	return errcode.Errorf(errcode.State, "sync %[1]s also deletes files at this destination"+rest, namespace.Plain(name))
}

// rivalsOf returns the existing sync with the same name as spec, if any, and the other syncs that delete files at the
// same destination. If own is in the process of replacing another sync, that sync is omitted from rivals.
func rivalsOf(spec *plan.Spec, all []*State) (own *State, rivals []*State) {
	for _, other := range all {
		switch o := &other.Spec; {
		case o.Name == spec.Name:
			own = other
		case o.Deletes() && spec.SharesDestination(o):
			rivals = append(rivals, other)
		}
	}
	if own != nil && own.SourceChange != nil {
		rivals = slices.DeleteFunc(rivals, func(r *State) bool { return r.Spec.Name == own.SourceChange.Predecessor })
	}
	return own, rivals
}
