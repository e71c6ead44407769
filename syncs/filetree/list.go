package filetree

import (
	"context"
	"iter"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/storage/backend"
	"godwit/syncs/filter"
	"godwit/transfer/place"
)

// ListOptions returns the options that list all files of the tree.
func (t *Tree) ListOptions() backend.ListOptions {
	return backend.ListOptions{
		Recursive:     true,
		SortFirst:     t.SortFirst,
		FollowLinks:   t.Follow,
		FollowOutside: t.FollowOutside,
		OmitBroken:    t.OmitBroken,
		Unfollowed:    t.Unfollowed,
		AnyIndex:      t.AnyIndex,
		Concurrency:   t.Connections,
	}
}

// IsEmpty reports whether a listing shows a folder to be empty.
func (t *Tree) IsEmpty(ctx context.Context, folder backend.Location) (bool, error) {
	for info, err := range t.Lister.List(ctx, folder, backend.ListOptions{AnyIndex: t.AnyIndex}) {
		if info.Path == "" {
			return false, err
		}
		return false, nil
	}
	return true, nil
}

// ListOnly lists only the files with the given sorted paths, plus any entries that have the same name as one of their
// ancestor folders. For an unreadable folder, it yields an error along with the folder's path.
func (t *Tree) ListOnly(ctx context.Context, paths []string) iter.Seq2[backend.Info, error] {
	first := paths[0]
	last := paths[len(paths)-1]
	opts := t.ListOptions()
	if t.Scheme.HasBuckets() { // a bucket listing cannot skip keys, but can start at one
		_, size := utf8.DecodeLastRuneInString(first)
		opts.After = first[:len(first)-size]
		opts.Concurrency = 1 // parallel ranges would read past the last path
	} else {
		opts.Skip = func(path string) bool {
			_, wanted := slices.BinarySearch(paths, path)
			return !wanted && !filter.HasPathBelow(paths, strings.TrimSuffix(path, "/")+"/")
		}
	}
	return func(yield func(backend.Info, error) bool) {
		for info, err := range t.Lister.List(ctx, t.Root, opts) {
			if info.Path > last || !yield(info, err) {
				return
			}
		}
	}
}

// HasKeysBelow reports whether a folder in a bucket contains any object.
func (t *Tree) HasKeysBelow(ctx context.Context, folder string) (bool, error) {
	empty, err := t.IsEmpty(ctx, t.At(folder))
	if backend.IsMissing(err) {
		return false, nil
	}
	return !empty && err == nil, err
}

// EntryInParent returns the root folder's entry in its parent's listing. On a server, only that listing distinguishes a
// symlink from its target. It is not an error if listing the parent is denied.
func (t *Tree) EntryInParent(ctx context.Context) (entry backend.Info, listed bool, err error) {
	parentURL, _ := place.ParentURL(strings.TrimRight(t.Root.URL(), "/"))
	parent := t.Root
	parent.Place = place.Of(parentURL)
	name := path.Base(t.Root.Path())
	others := func(entry string) bool { return entry != name && entry != name+"/" }
	for entry, err := range t.Lister.List(ctx, parent, backend.ListOptions{Skip: others}) {
		stops := err != nil && !IsRefused(err)
		if !others(entry.Path) || stops {
			return entry, err == nil, err
		}
	}
	return backend.Info{}, false, nil
}

// MayBeGarbled reports whether a listed path may differ from the real key. Servers that do not escape their listings,
// such as versitygw, substitute U+FFFD for characters that XML cannot represent.
func (t *Tree) MayBeGarbled(path string) bool {
	return t.Scheme.HasBuckets() && strings.Contains(path, "\uFFFD")
}
