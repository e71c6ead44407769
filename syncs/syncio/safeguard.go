package syncio

import (
	"context"
	"path"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file collects the inputs for [plan.Destruction].

// CheckNewSync applies the safeguards against accidental data loss to a normalized spec before it is stored. source is
// the URL as the caller wrote it. It contacts a server only if a filter pattern repeats the name of a synced folder.
func CheckNewSync(ctx context.Context, backends *backend.Resolver, spec *plan.Spec, source string) error {
	if !spec.Destroys() {
		return nil
	}
	from := backend.LocationOf(&spec.Template, spec.Template.Source)
	to := backend.LocationOf(&spec.Template, spec.Template.Destination)
	from.Admitted = false
	to.Admitted = false
	opts := filetree.Options{Follow: spec.Links.Follows(), FollowOutside: spec.Links == plan.LinksFollowAll, AnyIndex: spec.AnyIndex, SortFirst: spec.SortFirst}
	sourceSide, sourceErr := newSide(backends, from, opts)
	destinationSide, destinationErr := newSide(backends, to, opts)
	selection := spec.Selection()
	d := plan.Destruction{Patterns: filter.Patterns{Filter: spec.Filter}}
	if sourceErr != nil || destinationErr != nil || selection.Err() != nil { // the access rules or the first run report it, with more detail
		return filetree.Safeguard(d)
	}
	d.Root = destroysInRoot(spec, sourceSide, destinationSide)
	if sourceSide.Local != nil && spec.MovesFolderItself(source) {
		d.Link, _ = sourceSide.linkName(ctx) // the run reports an unreachable source
	}
	return filetree.SafeguardPatterns(ctx, d, sourceSide.Tree, destinationSide.Tree, spec.Delete != "")
}

// CheckSourceLink rejects a move whose source is a symlink on an SFTP or FTP server. Unlike for a local symlink, this
// check is left to the run, because a sync can be created while its server is unreachable.
func (s *Syncer) CheckSourceLink(ctx context.Context) error {
	x := s.source
	if !x.Scheme.ServesFiles() || x.Scheme.OverHTTP() || !s.spec.MovesFolderItself(x.Root.URL()) {
		return nil
	}
	link, err := x.linkName(ctx)
	if err != nil {
		return err
	}
	return filetree.Safeguard(plan.Destruction{Link: link})
}

// checkDestruction rejects a run that would remove files from the file system root, or from a different folder than the
// one it lists.
func (p *pair) checkDestruction() error {
	if err := filetree.Safeguard(plan.Destruction{Root: destroysInRoot(p.spec, p.source, p.destination)}); err != nil {
		return err
	}
	unclearRemoval := p.spec.RemoveSource && p.source.hasTwoMeanings()
	unclearDeletion := p.spec.Delete != "" && p.destination.hasTwoMeanings()
	if unclearRemoval || unclearDeletion {
		return filetree.ErrLeavesName()
	}
	return nil
}

// destroysInRoot reports whether the folder in which the sync removes files is the local root folder.
func destroysInRoot(spec *plan.Spec, source, destination *side) bool {
	if spec.RemoveSource && source.IsRoot() {
		return true
	}
	return spec.Delete != "" && destination.IsRoot()
}

// linkName returns the folder's name if it is a symlink, or "" otherwise. A file root or a remote's top-level folder
// was configured as a folder, so it does not count even if it is a symlink.
func (x *side) linkName(ctx context.Context) (name string, err error) {
	var info backend.Info
	switch {
	case x.IsTop(ctx):
	case x.Local != nil:
		info, err = x.WholeLocal.Lstat(ctx, filetree.WithoutSlash(x.Root))
	default:
		info, _, err = x.EntryInParent(ctx)
	}
	if err != nil && !filetree.IsRefused(err) && !errcode.Has(err, errcode.ListFailed) { // a move does not need the parent
		return "", err
	}
	if !info.Link {
		return "", nil
	}
	return path.Base(x.Root.Path()), nil
}

// hasTwoMeanings reports whether x's path is ambiguous, so that the server might list one folder but remove files from
// another. For example, ProFTPD resolves "symlink/.." differently for changing directories than for other commands.
func (x *side) hasTwoMeanings() bool {
	isFTP := x.Scheme.ServesFiles() && !x.Scheme.SSH && !x.Scheme.OverHTTP()
	return isFTP && filetree.LeavesName(x.Root.Path())
}
