package plan

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// policy has the decisions in which a [mirror], a [move] and a [feed] differ. The other decisions hold for all.
type policy interface {
	// inherit returns the record of the index that a run may rely on. Both may be nil.
	inherit(was *Synced) *Synced
	// arrival returns [Synced.Arrived] for a copy that a run has made or found.
	arrival(run int64) int64
	// attempted reports whether the run of an entry may have tried to copy its file, and has recorded no copy.
	attempted(r *Rules, e *Entry) bool
	// resume handles what an earlier run has left unfinished for a path. It returns the entry of the index with
	// which the plan continues, or reports that it has planned the path.
	resume(p *planner, last *Entry, from, to side) (_ *Entry, planned bool)
	// decidePresent chooses the action for a stable, selected file. With exact, no more precise versions are available.
	decidePresent(r *Rules, e *Entry, exact bool)
	// decideAbsent chooses the action for a path that the source does not have.
	decideAbsent(r *Rules, e *Entry)
	// keepsEntry reports whether the entry of the index can be used in place of the new one, so that its page
	// need not be stored again.
	keepsEntry(last, e *Entry) bool
	// errDiffers returns the error for a destination that has other content and must not be replaced.
	errDiffers() *errcode.Error
	// mayHaveConsumed reports whether a source that is missing may be gone because the run has opened it.
	mayHaveConsumed(e *Entry, source place.Scheme) bool
	// mayBeLaterDelivery reports whether the file of an entry may belong to a later delivery than a done file.
	mayBeLaterDelivery(e *Entry, doneFile *File) bool
	// progressOf returns the state of a file of a done file that the run has examined, and that the source still has.
	progressOf(r *Rules, e *Entry, listed *content.Version) fileStates
	// checkSourceShown returns an error if the pending action would remove a source whose removal the preview
	// has not shown. The argument shown is the entry of that preview.
	checkSourceShown(e, shown *Entry) *errcode.Error
	// predict notes in an entry of a dry run what a run would do to its source.
	predict(r *Rules, e *Entry)
	// finalSteps returns the steps that follow the copying of files, apart from deletions.
	finalSteps(s *Spec) []Step
}

// policy returns the policy for these settings. A run has one policy, because a change of the settings cancels it.
func (o *Options) policy() policy {
	switch {
	case o.RemoveSource:
		return move{}
	case o.IsFeed():
		return feed{}
	}
	return mirror{}
}

// IsFeed reports whether a sync delivers each version of a file once, and keeps its source.
func (o *Options) IsFeed() bool { return o.Outbox && !o.RemoveSource }

// DeliversOnce reports whether a sync is a move or a feed. Its events name the files that have arrived, and no later
// run repairs their copies.
func (o *Options) DeliversOnce() bool { return o.RemoveSource || o.Outbox }

// A move shares the following behavior with some mirrors.

// LooksUp reports whether the run asks the destination for the paths of the source, instead of listing it.
func (r *Rules) LooksUp() bool { return r.RemoveSource || r.Partial }

// CopiesListedVersion reports whether a file that has changed since the listing is left for later. Other
// syncs copy whatever version they find.
func (r *Rules) CopiesListedVersion() bool { return r.DeliversOnce() || r.StableFor > 0 }
