// Package filetree stats, lists, reads and removes files by relative path in a folder on any backend. It is
// used by packages syncio, check and remove.
package filetree

import (
	"cmp"
	"context"
	"iter"
	"strings"

	"godwit/internal/abspath"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Options control how a tree is listed and read.
type Options struct {
	// Follow lists symlink targets instead of the symlinks. FollowOutside also follows symlinks that point outside the
	// folder.
	Follow, FollowOutside bool
	// OmitBroken is [backend.ListOptions.OmitBroken].
	OmitBroken bool
	// DatesLinks gives the version of a symlink its own modification time, which only age limits need.
	DatesLinks bool
	// AnyIndex accepts directory index pages from unrecognized web servers.
	AnyIndex bool
	// Growing allows files to be appended to while they are read.
	Growing bool
	// SortFirst reads and sorts a bucket's entire listing before using it, for servers that return unsorted listings.
	SortFirst bool
	// Connections is the user's connection limit, or 0.
	Connections int
}

// SourceOptions returns the options for the source of a sync.
func SourceOptions(rules *plan.Rules) Options {
	return Options{
		Follow:        rules.Links.Follows(),
		FollowOutside: rules.Links == plan.LinksFollowAll,
		OmitBroken:    rules.DefaultLinks,
		DatesLinks:    rules.Filter.LimitsAge(),
		AnyIndex:      rules.AnyIndex,
		SortFirst:     rules.SortFirst,
	}
}

// Tree is a folder together with its backend. If the root is a single file instead, that file's relative path is "".
type Tree struct {
	Options
	// Backend does not follow symlinks below a local folder unless Follow is set.
	Backend backend.Backend
	Lister  backend.Lister
	Root    backend.Location
	Scheme  place.Scheme
	// Local is the same as Backend for a local folder, and nil otherwise. WholeLocal can also access the folder itself
	// and its ancestors.
	Local, WholeLocal backend.FileSystem
	// RealPath is a local folder's path with symlinks resolved and no trailing slash.
	RealPath string
	// Hidden reports whether a path is one of the node's internal files. It is nil if the folder cannot contain any.
	Hidden func(path string) bool
	// Unfollowed reports whether the symlink at path must not be followed; see [backend.ListOptions].
	Unfollowed func(path string) bool

	backends *backend.Resolver
}

// New returns the tree at a location. It sends no requests. It fails if the location does not support listing or the
// access rules deny it.
func New(backends *backend.Resolver, root backend.Location, opts Options) (*Tree, error) {
	root.Connections = cmp.Or(root.Connections, opts.Connections)
	b, err := backends.Resolve(root)
	if err != nil {
		return nil, err
	}
	lister, lists := b.(backend.Lister)
	if !lists {
		return nil, errcode.Errorf(errcode.URLScheme, "%s:// URLs cannot be listed", root.Scheme().Name)
	}
	t := &Tree{Options: opts, Backend: b, Lister: lister, Root: root, Scheme: root.Scheme(), backends: backends}
	if backends.Hidden != nil {
		t.Hidden = backends.Hidden(root.URL())
	}
	t.Unfollowed = RefusedIn(backends, root.URL())
	if files, ok := b.(backend.FileSystem); ok {
		t.RealPath = strings.TrimSuffix(abspath.Resolve(t.Name("")), "/")
		t.WholeLocal = files
		t.Local = files
		if !opts.Follow {
			t.Local = files.Below(root)
		}
		t.Backend = t.Local
	}
	return t, nil
}

// Avoid prevents t from following symlinks that lead into other, or to an ancestor of other, on the same machine.
// Otherwise each sync run would copy the previous run's output.
func (t *Tree) Avoid(other *Tree) {
	// Two users may have different root folders, so their paths cannot be compared.
	sameLogin := t.Root.Host() == other.Root.Host() && t.Root.Account == other.Root.Account && t.Root.UserKey() == other.Root.UserKey()
	if server, ok := other.Backend.(backend.LinkResolver); ok && t.FollowOutside && t.Scheme.Name == other.Scheme.Name && sameLogin {
		t.Lister = avoidingLister{t.Lister, server, other.Root}
	}
	bothLocal := t.Local != nil && other.Local != nil
	if !t.FollowOutside || !bothLocal {
		return
	}
	refused := t.Unfollowed
	t.Unfollowed = func(path string) bool {
		target := abspath.Resolve(t.Name(path)) + "/"
		return refused(path) || strings.HasPrefix(target, other.RealPath+"/") || strings.HasPrefix(other.RealPath+"/", target)
	}
}

// avoidingLister is a lister that does not follow symlinks into a given folder on the server; see
// [backend.ListOptions.Avoided]. It resolves that folder's path before the listing starts, because the listing ties up
// a connection.
type avoidingLister struct {
	lister  backend.Lister
	server  backend.LinkResolver
	avoided backend.Location
}

func (l avoidingLister) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	if !opts.FollowOutside {
		return l.lister.List(ctx, dir, opts)
	}
	var err error
	if opts.Avoided, err = l.server.RealPath(ctx, l.avoided); err != nil {
		return func(yield func(backend.Info, error) bool) { yield(backend.Info{}, err) }
	}
	return l.lister.List(ctx, dir, opts)
}

// At returns the location of a path.
func (t *Tree) At(path string) backend.Location {
	at := t.Root
	at.Place = at.Below(path)
	return at
}

// Name returns the name of a path in the store.
func (t *Tree) Name(path string) string { return t.Root.Name() + path }

// AsFolder returns a location as a folder location. The location must be valid.
func AsFolder(at backend.Location) backend.Location {
	if folder, e := place.ParseFolder(at.URL(), "url"); e == nil {
		at.Place = folder
	}
	return at
}

// WithoutSlash returns the location without its URL's trailing slash.
func WithoutSlash(at backend.Location) backend.Location {
	at.Place = place.Of(strings.TrimSuffix(at.URL(), "/"))
	return at
}

// Remove removes a file. If the backend supports it, the request is conditional on the version, so that a delayed
// request cannot remove a newer file.
func (t *Tree) Remove(ctx context.Context, path string, version *content.Version) error {
	if t.Local != nil {
		return t.Local.Unlink(ctx, t.At(path))
	}
	if remover, ok := t.Backend.(backend.VersionRemover); ok {
		return remover.RemoveVersion(ctx, t.At(path), version.ETag)
	}
	return t.Backend.(backend.Remover).Remove(ctx, t.At(path))
}
