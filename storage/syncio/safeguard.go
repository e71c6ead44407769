package syncio

import (
	"cmp"
	"context"
	"path"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/disk"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file observes what [syncs.Destruction] needs to know.

// maxLookups bounds the paths that are looked up in one folder to check patterns.
const maxLookups = 200

// CheckNewSync applies the safeguard to a normalized spec before it is stored. The argument source is the
// URL as the caller has written it. A server is asked only about a pattern that repeats the name of a folder.
func CheckNewSync(ctx context.Context, backends *backend.Resolver, spec *syncs.Spec, source string) error {
	if !spec.Destroys() {
		return nil
	}
	from := backend.LocationOf(&spec.Template, spec.Template.Source)
	to := backend.LocationOf(&spec.Template, spec.Template.Destination)
	from.Admitted = false
	to.Admitted = false
	s, err := newDirect(backends, from, to, *spec)
	if err != nil { // the access rules or the first run report it, with more detail
		return safeguard(syncs.Destruction{Patterns: syncs.Patterns{Filter: spec.Filter}})
	}
	d := syncs.Destruction{Root: s.destroysInRoot()}
	if s.source.local != nil && spec.MovesFolderItself(source) {
		d.Link, _ = s.sourceLink(ctx) // the run reports a source that it cannot reach
	}
	return s.checkWithPatterns(ctx, d)
}

// CheckSourceLink refuses a move from a symbolic link on an SFTP or FTP server. Unlike for a local link,
// that is left to the run, because a sync can be created while its server is unreachable.
func (s *Syncer) CheckSourceLink(ctx context.Context) error {
	x := s.source
	if !x.scheme.ServesFiles() || x.scheme.OverHTTP() || !s.spec.MovesFolderItself(x.folder.URL()) {
		return nil
	}
	link, err := s.sourceLink(ctx)
	if err != nil {
		return err
	}
	return safeguard(syncs.Destruction{Link: link})
}

// safeguard is [syncs.Destruction.Check] with a plain error.
func safeguard(d syncs.Destruction) error {
	if e := d.Check(); e != nil {
		return e
	}
	return nil
}

// checkErasure applies the safeguard to the removal of files from the source folder.
func (s *Syncer) checkErasure(ctx context.Context) error {
	return s.checkWithPatterns(ctx, syncs.Destruction{Root: s.source.isRoot(), Patterns: syncs.Patterns{Removal: true}})
}

// checkWithPatterns adds the patterns and their folders to d, and checks it.
func (s *Syncer) checkWithPatterns(ctx context.Context, d syncs.Destruction) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	d.Patterns.Filter = s.spec.Filter
	d.Patterns.Source = s.patternFolder(ctx, s.source, fail)
	if s.spec.Delete != "" {
		d.Patterns.Destination = s.patternFolder(ctx, s.destination, fail)
	}
	refusal := safeguard(d)
	return cmp.Or(context.Cause(ctx), refusal)
}

// patternFolder returns an end as a folder whose paths can be looked up. An error that leaves the answer
// open is passed to fail, which must end the context.
func (s *Syncer) patternFolder(ctx context.Context, x *end, fail func(error)) syncs.Folder {
	known := map[string]bool{}
	has := func(name string) bool {
		if found, asked := known[name]; asked {
			return found
		}
		isDestination := x == s.source && x.at(name+"/").Contains(s.destination.folder.Place) // the run creates it
		if isDestination || len(known) >= maxLookups || ctx.Err() != nil {
			return true
		}
		_, err := walk.Describe(ctx, s.backends, x.at(name), backend.ListOptions{AnyIndex: x.anyIndex, SortFirst: x.sortFirst})
		if err != nil && !isRefused(err) {
			fail(err)
		}
		known[name] = err == nil
		return err == nil
	}
	return syncs.Folder{End: x.folder.End, Has: has}
}

// destroysInRoot reports whether the folder in which the sync removes files is the local root folder.
func (s *Syncer) destroysInRoot() bool {
	return (s.spec.RemoveSource && s.source.isRoot()) || (s.spec.Delete != "" && s.destination.isRoot())
}

func (x *end) isRoot() bool { return x.local != nil && disk.IsRoot(x.name("")) }

// sourceLink returns the name of the source if that is a symbolic link, and otherwise "". A file root or the
// top of a remote has been chosen as a folder, even if it is a link.
func (s *Syncer) sourceLink(ctx context.Context) (name string, err error) {
	x := s.source
	var info backend.Info
	switch {
	case isTop(ctx, s.backends, x.folder):
	case x.local != nil:
		info, err = x.wholeLocal.Lstat(ctx, withoutSlash(x.folder))
	default:
		info, _, err = x.entryInParent(ctx)
	}
	if err != nil && !isRefused(err) && !errcode.Has(err, errcode.ListFailed) { // a move does not need the parent
		return "", err
	}
	if !info.Link {
		return "", nil
	}
	return path.Base(x.folder.Path()), nil
}
