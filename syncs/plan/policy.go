package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// policy defines the behavior that differs between ordinary syncs, moves, and syncs that deliver each file only once.
type policy interface {
	// usableState returns the file's previously recorded state if this kind of sync can rely on it, or nil. was may be nil.
	usableState(was *Synced) *Synced
	// deliveryRun returns the run number to record for a delivered file, or 0 if this kind of sync does not track deliveries.
	deliveryRun(run int64) int64
	// attempted reports whether an earlier sync run may have started copying e without recording the result.
	attempted(r *Rules, e *Entry) bool
	// resume handles a path that an earlier sync run left unfinished. It returns the entry to continue with, or reports that it has
	// already planned an action for the path.
	resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool)
	// decidePresent chooses the action for a file that exists at the source. exact is true if its metadata is as precise as
	// possible.
	decidePresent(r *Rules, e *Entry, exact bool)
	// decideAbsent chooses the action for a path that is missing from the source.
	decideAbsent(r *Rules, e *Entry)
	// canReuseEntry reports whether the stored entry last is equivalent to e, so that it does not have to be written again.
	canReuseEntry(last, e *Entry) bool
	// errDiffers returns the error for a destination file that differs and must not be replaced.
	errDiffers() *errcode.Error
	// mayHaveConsumed reports whether opening the source file may have deleted it.
	mayHaveConsumed(e *Entry, source place.Scheme) bool
	// mayPostdateDoneFile reports whether e may have been written after doneFile marked an earlier set of files as complete.
	mayPostdateDoneFile(e *Entry, doneFile *File) bool
	// progressOf reports whether a file that still exists at the source has been copied.
	progressOf(r *Rules, e *Entry, listed *content.Version) fileStates
	// checkSourcePreviewed returns an error if the pending action would remove a source file that the dry run
	// did not report. shown is the dry-run entry.
	checkSourcePreviewed(e, shown *Entry) *errcode.Error
	// predict records in a dry-run entry what would happen to its source.
	predict(r *Rules, e *Entry)
	// finalSteps returns the steps that run after copying, excluding deletions.
	finalSteps(s *Spec) []Step
}

// policy returns the policy for o. It never changes during a sync run, because changing the options cancels the run.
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

// LooksUp reports whether the sync checks each source path at the destination individually instead of listing the destination.
func (r *Rules) LooksUp() bool { return r.RemoveSource || r.Partial }

// CopiesListedVersion reports whether a file that changed after it was listed is postponed instead of being copied as it is now.
func (r *Rules) CopiesListedVersion() bool { return r.DeliversOnce() || r.StableFor > 0 }
