package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// policy has the input and output in which a [mirror], a [move] and a [feed] differ. The other steps serve all.
type policy interface {
	folderPolicy
	filePolicy
}

// policyOf returns the policy of a run.
func policyOf(rules *plan.Rules) policy {
	switch {
	case rules.RemoveSource:
		return move{}
	case rules.IsFeed():
		return feed{}
	}
	return mirror{}
}

// folderPolicy is the part of a policy that concerns listings and whole folders.
type folderPolicy interface {
	// listOptions returns the options for listing a folder of the run.
	listOptions(x *filetree.Tree) backend.ListOptions
	// markSources wraps yield to add what the plan has to know about the files of the source.
	markSources(source *filetree.Tree, yield func(plan.File) bool) func(plan.File) bool
	// isEmptied reports whether the error of listing the source only means that there is nothing to do.
	isEmptied(l *Lister, err *errcode.Error) bool
	// relist lists sorted paths of the source again, after one of them was reported as missing.
	relist(ctx context.Context, source *side, paths []string) (*plan.Relisting, error)
	// checkDoneFiles gives an error to each found done file that must not vouch for its files.
	checkDoneFiles(ctx context.Context, l *Lister, found map[string]plan.File) error
	// hasLostCopies reports whether a folder of the destination that is no mount point any more lacks its files.
	hasLostCopies(destination *side, folder string, sample func(folder string) []plan.Entry) bool
	// watch begins to watch a local destination.
	watch(destination *side) FolderWatch
	// suggestDelete returns advice that mentions --delete, or "" if that option is not available.
	suggestDelete(advice string) string
}

// filePolicy is the part of a policy that concerns one entry.
type filePolicy interface {
	// apply executes actions until the entry has ended or is left to the caller.
	apply(ctx context.Context, a *applier, e *plan.Entry) error
	// findPublished ends the entry if an interrupted attempt has published its file.
	findPublished(ctx context.Context, r *recovery, e *plan.Entry) error
	// postpone ends the entry of a source that has the version now in place of the planned one.
	postpone(ctx context.Context, r *recovery, e *plan.Entry, now content.Version) error
	// awaitsWriter reports whether a source is left to a later run because it is open for writing.
	awaitsWriter(ctx context.Context, source filemove.File) bool
	// changedSince returns the new version of a source that was read and must not be published, or nil.
	changedSince(ctx context.Context, p *pair, e *plan.Entry, opened content.Version) *content.Version
	// verify executes the action Verify.
	verify(ctx context.Context, a *applier, e *plan.Entry) error
	// mayExtend reports whether a source that begins with the content of its destination replaces that in any case.
	mayExtend(e *plan.Entry) bool
	// correctMode is called for an entry that the action Stat has found in sync. It returns the record to keep.
	correctMode(ctx context.Context, a *attributeKeeper, e *plan.Entry, synced *plan.Synced) (*plan.Synced, error)
	// explainUnreadable says what an error of reading the destination means.
	explainUnreadable(err error) error
	// endUncertain ends the entry after a write whose object may be that of an earlier attempt, with other content.
	endUncertain(ctx context.Context, v *verifier, e *plan.Entry, read filetree.Digest, info backend.Info) error
	// adoptFile is called before the entry ends with an equal file that this attempt has not written.
	adoptFile(ctx context.Context, found filemove.File) error
}
