package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// policy defines the behavior that differs between ordinary syncs, moves, and syncs that deliver each file only once.
type policy interface {
	// usableState returns the given saved state if this kind of sync can rely on it, and nil otherwise.
	usableState(was *Synced) *Synced
	// deliveryRun returns the run number to record in [Synced.Arrived] for a file copied in the given run, or 0 if this
	// kind of sync does not track deliveries.
	deliveryRun(run int64) int64
	// attempted reports whether an earlier run may have started copying e.
	attempted(r *Rules, e *Entry) bool
	// resume handles a path that an earlier run left unfinished. If planned is false, the caller must plan the path as
	// usual, using the returned entry as its previous state.
	resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool)
	// decidePresent chooses the action for a file that exists at the source. exact is false if Stat could give better metadata.
	decidePresent(r *Rules, e *Entry, exact bool)
	// decideAbsent chooses the action for a path that is missing from the source.
	decideAbsent(r *Rules, e *Entry)
	// canReuseEntry reports whether the previously stored entry is equivalent to e, so that it does not have to be
	// written again.
	canReuseEntry(last, e *Entry) bool
	// errDiffers returns the error for a destination file that differs and must not be replaced.
	errDiffers() *errcode.Error
	// mayHaveConsumed reports whether opening the source file may have deleted it.
	mayHaveConsumed(e *Entry, source place.Scheme) bool
	// mayPostdateDoneFile reports whether e may be newer than its marker file.
	mayPostdateDoneFile(e *Entry, doneFile *File) bool
	// progressOf returns the copy status of a file that still exists at the source.
	progressOf(r *Rules, e *Entry, listed *content.Version) fileStates
	// checkSourcePreviewed returns an error if e would remove a source file that the dry run did not plan to remove.
	// The shown parameter is the dry run's entry for the file.
	checkSourcePreviewed(e, shown *Entry) *errcode.Error
	// predict updates e with what a real run would do to the source file.
	predict(r *Rules, e *Entry)
	// finalSteps returns the steps that run after copying, excluding deletions.
	finalSteps(s *Spec) []Step
}

// policy returns the policy selected by the options. It cannot change during a run, because changing the settings
// cancels the run.
func (o *Options) policy() policy {
	switch {
	case o.RemoveSource:
		return move{}
	case o.IsFeed():
		return feed{}
	}
	return mirror{}
}

// IsFeed reports whether the sync delivers each file version once and keeps its source.
func (o *Options) IsFeed() bool { return o.Outbox && !o.RemoveSource }

// DeliversOnce reports whether each file is copied only once, as with --remove-source or --outbox. Such a sync does not restore
// files that are later changed or removed at the destination.
func (o *Options) DeliversOnce() bool { return o.RemoveSource || o.Outbox }

// LooksUp reports whether the sync stats each destination file instead of listing the destination.
func (r *Rules) LooksUp() bool { return r.RemoveSource || r.Partial }

// CopiesListedVersion reports whether the sync postpones files that change between being listed and being copied.
func (r *Rules) CopiesListedVersion() bool { return r.DeliversOnce() || r.Stability.Period > 0 }
