package syncio

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// Erase removes entries of an [Erasure.Plan] of a place: the files that still have their version, and then
// the folders that are empty. It returns the failure of each entry, which is nil if the entry is gone. If
// all further entries would fail in the same way, it also returns that error.
func Erase(ctx context.Context, backends *backend.Resolver, at backend.Location, spec syncs.Spec, planned []backend.Info) ([]*errcode.Error, error) {
	if err := checkRemoves(at); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(planned, func(info backend.Info) bool { return info.Path != "" || info.Dir }) {
		at = asFolder(at)
	}
	s, err := newDirect(backends, at, at, spec)
	if err != nil {
		return nil, err
	}
	if err := safeguard(syncs.Destruction{Root: at.IsFolder() && s.destination.isRoot()}); err != nil {
		return nil, err
	}
	entries := make([]syncs.Entry, len(planned))
	depths := map[int]bool{}
	for i, info := range planned {
		entries[i].Path = info.Path
		if info.Dir {
			depths[strings.Count(info.Path, "/")] = true
		} else {
			entries[i].Destination = new(s.destination.version(info))
		}
	}
	gone := make([]bool, len(entries))
	erase := func(t *task, ctx context.Context) error {
		err := t.erase(ctx, backends)
		gone[t.index] = err == nil && t.Err == nil
		return err
	}
	p := s.newPage(entries, Hooks{})
	err = p.run(ctx, entries, func(e *syncs.Entry) bool { return e.Destination != nil }, erase)
	for _, depth := range slices.Backward(slices.Sorted(maps.Keys(depths))) {
		if err != nil {
			break
		}
		atDepth := func(e *syncs.Entry) bool {
			return e.Destination == nil && e.Err == nil && strings.Count(e.Path, "/") == depth
		}
		err = p.run(ctx, entries, atDepth, erase)
	}
	failures := make([]*errcode.Error, len(entries))
	for i, e := range entries {
		failures[i] = e.Err
		if !gone[i] && e.Err == nil {
			failures[i] = backend.AsError(err)
		}
	}
	return failures, err
}

// checkRemoves refuses a place at which nothing may be removed, or which a server may take for another one.
func checkRemoves(at backend.Location) error {
	switch scheme := at.Scheme(); {
	case !scheme.Removes:
		removes := func(s place.Scheme) bool { return s.Removes }
		return errcode.Errorf(errcode.URLScheme, "files at %s URLs cannot be removed; use %s", scheme.Prefix(), place.Prefixes(removes))
	case scheme.HasBuckets() && slices.Contains(strings.Split(at.Path(), "/"), ".."):
		return errcode.Errorf(errcode.PathEscape, `the key contains "..", so some servers would remove another object`)
	case scheme.ServesFiles() && at.IsFolder() && leavesName(at.Path()):
		return errLeavesName()
	case scheme.HasHost() && strings.HasSuffix(at.Path(), "//"): // often an empty variable; it would also follow a link
		return errcode.Errorf(errcode.PathInvalid, "the path ends in two slashes; check whether a name is missing between them")
	}
	return nil
}

// leavesName reports whether the path of a folder on a server has ".." after the name of a folder.
func leavesName(path string) bool {
	names := strings.Split(strings.TrimPrefix(path, "/~/"), "/")
	first := slices.IndexFunc(names, func(name string) bool { return name != "" && name != "." && name != ".." })
	return first >= 0 && slices.Contains(names[first:], "..")
}

func errLeavesName() error {
	return errcode.Errorf(errcode.PathInvalid, `the path has ".." after a name that may be a symbolic link; name the folder without ".."`)
}

// hasTwoMeanings reports whether the server may list one folder and remove files in another. ProFTPD follows a
// link before ".." only when it changes the folder.
func (x *end) hasTwoMeanings() bool {
	return x.scheme.ServesFiles() && !x.scheme.SSH && !x.scheme.OverHTTP() && leavesName(x.folder.Path())
}

func withoutSlash(at backend.Location) backend.Location {
	at.Place = place.Of(strings.TrimSuffix(at.URL(), "/"))
	return at
}

// erase removes the file of the entry, or its folder if it has no version. The path comes from a caller.
func (t *task) erase(ctx context.Context, backends *backend.Resolver) error {
	x := t.destination
	name := t.Path
	if t.Destination == nil {
		name = strings.TrimSuffix(name, "/")
	}
	if t.Path != "" {
		if e := syncs.CheckListed(x.scheme, name); e != nil {
			return e
		}
	}
	// The rules follow links, so a link is judged by its folder and by what the node hides there.
	if x.folder.IsFolder() && x.hiddenPart(t.Path) != "" {
		return errcode.Errorf(errcode.PathDenied, "this path has the state or the keys of godwit, or belongs to another namespace")
	}
	at := withoutSlash(x.at(name))
	checked := at.URL()
	if x.local != nil && t.Destination != nil && t.Destination.Kind == content.Link {
		checked, _ = place.ParentURL(checked)
	}
	if backends.Rules != nil {
		if e := backends.Rules(checked); e != nil {
			return e
		}
	}
	if err := x.checkDispensable(t.Path); err != nil {
		return err
	}
	if t.sharing() > 1 { // no content travels, so files of any size share a connection
		ctx = backend.WithSmallFile(ctx, 0)
	}
	if err := t.connect(ctx); err != nil {
		return err
	}
	if t.Destination == nil {
		return t.eraseFolder(ctx, at)
	}

	changed := errcode.Errorf(errcode.SourceChanged, "the file has changed since it was listed, and is kept; run the command again to remove it")
	if x.local != nil || t.Destination.Kind == content.Regular { // a server describes the target of a link
		switch now, err := x.stat(ctx, t.Path); {
		case errors.Is(err, backend.ErrNotPermitted) && t.Destination.ETag != "": // the removal names the version
		case err != nil:
			return err
		case now == nil && x.mayBeGarbled(t.Path):
			return errcode.Errorf(errcode.ListName, "the server does not list the exact key of this object")
		case now != nil && now.Kind == content.Link && t.Destination.Kind == content.Link: // a link has no content to lose
		case now != nil && t.Destination.Compare(now) == content.Unequal:
			t.Fail(changed)
			return nil
		}
	}
	err := t.remove(ctx, t.Destination)
	if storage.KindOf(err) != storage.ErrMismatch {
		return x.explainDenial(err)
	}
	now, err := x.stat(ctx, t.Path)
	if now != nil {
		t.Fail(changed)
	}
	return err
}

// eraseFolder removes an empty folder, whose URL has no final slash.
func (t *task) eraseFolder(ctx context.Context, at backend.Location) error {
	x := t.destination
	notEmpty := errcode.Errorf(errcode.DestExists, "the folder is not empty; it has files that are new, were not removed, or belong to godwit")
	remover, hasFolders := x.backend.(backend.FolderRemover)
	switch {
	case !hasFolders:
		return nil
	case x.local != nil && t.Path == "":
		remover = x.wholeLocal
	case x.scheme.HasHost(): // some servers remove folders together with their content
		switch empty, err := x.isEmpty(ctx, asFolder(at)); {
		case isMissing(err):
			return nil
		case err != nil:
			return err
		case !empty:
			return notEmpty
		}
	}
	err := remover.RemoveFolder(ctx, at)
	switch {
	case isMissing(err):
		return nil
	case errors.Is(err, fs.ErrExist):
		return notEmpty
	}
	return x.explainDenial(err)
}

// explainDenial gives a removal that an SFTP or FTP server refuses the code that it has in a folder or a
// bucket. It returns other errors, and nil, unchanged.
func (x *end) explainDenial(err error) error {
	if x.scheme.OverHTTP() || !errcode.Has(err, errcode.Status) {
		return err
	}
	return &errcode.Error{
		Code:    errcode.StoreDenied,
		Message: backend.AsError(err).Message + "; check that this user may delete in the parent folder",
		Err:     backend.ErrNotPermitted,
	}
}
