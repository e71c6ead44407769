package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// policy holds the behavior that differs between a [mirror], a [move] and a [feed].
type policy interface {
	// inherit returns was if the run can rely on it, or nil. was may be nil.
	inherit(was *Synced) *Synced
	// arrival returns [Synced.Arrived] for a copy made or found by the given run.
	arrival(run int64) int64
	// attempted reports whether an earlier run may have tried to copy e without recording a copy.
	attempted(r *Rules, e *Entry) bool
	// resume handles a path that an earlier run left unfinished. It returns the index entry to continue with,
	// or reports that the path is already planned.
	resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool)
	// decidePresent chooses the action for a stable, selected file. exact is true if no more precise versions are available.
	decidePresent(r *Rules, e *Entry, exact bool)
	// decideAbsent chooses the action for a path that is missing from the source.
	decideAbsent(r *Rules, e *Entry)
	// keepsEntry reports whether the index entry last can be reused instead of e, to avoid rewriting its
	// page.
	keepsEntry(last, e *Entry) bool
	// errDiffers returns the error for a destination file that differs and must not be replaced.
	errDiffers() *errcode.Error
	// mayHaveConsumed reports whether opening the source file may have deleted it.
	mayHaveConsumed(e *Entry, source place.Scheme) bool
	// mayBeLaterDelivery reports whether e may belong to a later delivery than doneFile.
	mayBeLaterDelivery(e *Entry, doneFile *File) bool
	// progressOf returns the state of a processed file that is covered by a marker and still exists at the source.
	progressOf(r *Rules, e *Entry, listed *content.Version) fileStates
	// checkSourcePreviewed returns an error if the pending action would remove a source file that the dry run
	// did not report. shown is the dry-run entry.
	checkSourcePreviewed(e, shown *Entry) *errcode.Error
	// predict records in a dry-run entry what would happen to its source.
	predict(r *Rules, e *Entry)
	// finalSteps returns the steps that run after copying, excluding deletions.
	finalSteps(s *Spec) []Step
}

// policy returns the policy for o. It is fixed for a run, because changing the options cancels the run.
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

// DeliversOnce reports whether the sync is a move or a feed. Such a sync lists delivered files in its events
// and never repairs their copies.
func (o *Options) DeliversOnce() bool { return o.RemoveSource || o.Outbox }

// The following methods apply to moves and to some mirrors.

// LooksUp reports whether the run looks up each source path at the destination instead of listing it.
func (r *Rules) LooksUp() bool { return r.RemoveSource || r.Partial }

// CopiesListedVersion reports whether a file that changed after the listing is deferred. Other syncs copy the
// current version.
func (r *Rules) CopiesListedVersion() bool { return r.DeliversOnce() || r.StableFor > 0 }
