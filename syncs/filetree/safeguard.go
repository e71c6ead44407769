package filetree

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/disk"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxLookups limits the number of paths looked up in one folder to check patterns.
const maxLookups = 200

// Safeguard rejects a destructive operation that is probably a mistake. It wraps [plan.Destruction.Check] to return a
// plain error.
func Safeguard(d plan.Destruction) error {
	if e := d.Check(); e != nil {
		return e
	}
	return nil
}

// SafeguardPatterns is like [Safeguard], but also detects mistaken filter patterns by checking which paths exist in the
// source and, if deletes is set, in the destination. destination is nil if nothing is copied.
func SafeguardPatterns(ctx context.Context, d plan.Destruction, source, destination *Tree, deletes bool) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	d.Patterns.Source = source.patternFolder(ctx, destination, fail)
	if deletes {
		d.Patterns.Destination = destination.patternFolder(ctx, nil, fail)
	}
	refusal := Safeguard(d)
	return cmp.Or(context.Cause(ctx), refusal)
}

// patternFolder adapts the tree for checking filter patterns against its contents. If a lookup fails inconclusively,
// the error is passed to fail, which must cancel the context.
func (t *Tree) patternFolder(ctx context.Context, destination *Tree, fail func(error)) filter.Folder {
	known := map[string]bool{}
	has := func(name string) bool {
		if found, asked := known[name]; asked {
			return found
		}
		isDestination := destination != nil && t.At(name+"/").Contains(destination.Root.Place) // the run creates it
		if isDestination || len(known) >= maxLookups || ctx.Err() != nil {
			return true
		}
		_, err := walk.Describe(ctx, t.backends, t.At(name), backend.ListOptions{AnyIndex: t.AnyIndex, SortFirst: t.SortFirst})
		if err != nil && !IsRefused(err) {
			fail(err)
		}
		known[name] = err == nil
		return err == nil
	}
	return filter.Folder{End: t.Root.End, Has: has}
}

// IsRoot reports whether the tree is the root folder of this machine.
func (t *Tree) IsRoot() bool { return t.Local != nil && disk.IsRoot(t.Name("")) }

// IsTop reports whether the folder is a bucket, a file root, or the top-level folder of a server or remote.
func (t *Tree) IsTop(ctx context.Context) bool {
	folder := t.Root
	isHome := folder.Scheme().SSH && folder.Path() == "/~/"
	if _, hasParent := place.ParentURL(folder.URL()); !hasParent || isHome {
		return true
	}
	if folder.Account.Remote != "" {
		r, err := t.backends.Remotes.Cached(ctx, folder.Account.Remote)
		if err == nil && r.Root == folder.URL() {
			return true
		}
	}
	return t.backends.Rules != nil && t.backends.Rules(WithoutSlash(folder).URL()) != nil
}

// LeavesName reports whether a folder path on a server contains a ".." element that follows a folder name, as in
// "a/..".
func LeavesName(path string) bool {
	names := strings.Split(strings.TrimPrefix(path, "/~/"), "/")
	first := slices.IndexFunc(names, place.IsName)
	return first >= 0 && slices.Contains(names[first:], "..")
}

// ErrLeavesName returns the error for a path rejected by [LeavesName].
func ErrLeavesName() error {
	return errcode.Errorf(errcode.PathInvalid, `path contains ".." after a possible symlink; specify the folder without ".."`)
}
