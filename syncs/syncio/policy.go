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

// policy defines the I/O that differs between a [mirror], a [move] and a [feed]. All other steps are shared.
type policy interface {
	folderPolicy
	filePolicy
}

// policyOf returns the policy for a run.
func policyOf(rules *plan.Rules) policy {
	switch {
	case rules.RemoveSource:
		return move{}
	case rules.IsFeed():
		return feed{}
	}
	return mirror{}
}

// folderPolicy is the part of a policy that handles listings and whole folders.
type folderPolicy interface {
	// listOptions returns the options for listing one of the run's folders.
	listOptions(x *filetree.Tree) backend.ListOptions
	// markSources wraps yield to annotate source files with information that the plan needs.
	markSources(source *filetree.Tree, yield func(plan.File) bool) func(plan.File) bool
	// isEmptied reports whether an error from listing the source just means that the source is empty.
	isEmptied(l *Lister, err *errcode.Error) bool
	// relist lists the given sorted source paths again, after one of them was reported as missing.
	relist(ctx context.Context, source *side, paths []string) (*plan.Relisting, error)
	// checkDoneFiles sets an error on each done file (completion marker) in found that must not be used to mark files
	// as complete.
	checkDoneFiles(ctx context.Context, l *Lister, found map[string]plan.File) error
	// hasLostCopies reports whether the copied files are missing from a destination folder that is no longer a mount
	// point.
	hasLostCopies(destination *side, folder string, sample func(folder string) []plan.Entry) bool
	// watch starts watching a local destination.
	watch(destination *side) FolderWatch
	// suggestDelete returns advice that mentions --delete, or "" if that option is not available.
	suggestDelete(advice string) string
}

// filePolicy is the part of a policy that handles a single entry.
type filePolicy interface {
	// apply executes actions until the entry is finished or must be handled by the caller.
	apply(ctx context.Context, a *applier, e *plan.Entry) error
	// findPublished finishes the entry if an interrupted attempt already published its file.
	findPublished(ctx context.Context, r *recovery, e *plan.Entry) error
	// postpone finishes an entry whose source changed after planning. now is the source's current version.
	postpone(ctx context.Context, r *recovery, e *plan.Entry, now content.Version) error
	// awaitsWriter reports whether a source is left to a later run because it is open for writing.
	awaitsWriter(ctx context.Context, source filemove.File) bool
	// changedSince returns the source's new version if it changed while being read and must not be published. Otherwise
	// it returns nil.
	changedSince(ctx context.Context, p *pair, e *plan.Entry, opened content.Version) *content.Version
	// verify executes the Verify action, which compares the content of the source and destination.
	verify(ctx context.Context, a *applier, e *plan.Entry) error
	// mayExtend reports whether the destination may be replaced, regardless of --if-exists, when data was only appended
	// to the source.
	mayExtend(e *plan.Entry) bool
	// correctMode updates the copy's mode, if necessary, after the Stat action finds the entry to be in sync. It
	// returns the state to store in the index.
	correctMode(ctx context.Context, a *attributeKeeper, e *plan.Entry, synced *plan.Synced) (*plan.Synced, error)
	// explainUnreadable adds an explanation to an error from reading the destination.
	explainUnreadable(err error) error
	// endUncertain finishes the entry after a write that may have returned an earlier attempt's object, whose content
	// may differ from what was just sent.
	endUncertain(ctx context.Context, v *verifier, e *plan.Entry, read filetree.Digest, info backend.Info) error
	// adoptFile is called before an existing, identical destination file is accepted as the entry's copy.
	adoptFile(ctx context.Context, found filemove.File) error
}
