package remove

import (
	"context"
	"errors"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Selection describes the files that a user wants to remove.
type Selection struct {
	At backend.Location
	// Spec holds the filter and the listing options.
	Spec plan.Spec
	// Wildcard is an additional filter. If it is not empty, At must be a folder.
	Wildcard filter.Filter
	// Recursive allows At to be a folder, and also removes folders that become empty.
	Recursive bool
	// Busy is the retry policy for a busy or unavailable server.
	Busy retry.Policy
}

// Plan calls send for each entry that [Entries] should remove, with each folder after its contents. It changes nothing.
// The location itself has the path "". An entry sent with an error cannot be removed.
func (s Selection) Plan(ctx context.Context, backends *backend.Resolver, send func(backend.Info, error) error) error {
	if err := checkRemoves(s.At); err != nil {
		return err
	}
	if s.Recursive || s.Wildcard.Restricts() {
		if err := checkRemoves(filetree.AsFolder(s.At)); err != nil {
			return err
		}
	}
	folder := filetree.AsFolder(s.At)
	selection := s.Spec.Filter.CompileIn(folder.URL())
	if e := selection.Err(); e != nil {
		return e
	}
	tree, err := newTree(backends, folder, &s.Spec)
	if err != nil {
		return err
	}
	p := &planner{tree: tree, busy: s.Busy, filter: selection, now: time.Now(), wildcard: s.Wildcard.Compile(), folders: s.Recursive, send: send}
	if e := p.wildcard.Err(); e != nil {
		return e
	}
	if s.Wildcard.Restricts() {
		if err := s.safeguard(ctx, tree); err != nil {
			return err
		}
		if s.namesFiles() && !tree.Scheme.ServesFiles() { // on a server, only a listing tells symlinks from files
			return s.lookUpFiles(ctx, backends, tree, send)
		}
		return p.list(ctx, false)
	}
	var info backend.Info
	var isRoot bool
	err = retry.Do(ctx, s.Busy, func() (err error) {
		info, isRoot, err = s.lookUp(ctx, backends, tree)
		return err
	})
	if err == nil && info.Dir {
		err = s.safeguard(ctx, tree)
	}
	switch {
	case backend.IsMissing(err) && !errors.Is(err, backend.ErrNoBucket):
		return errcode.Errorf(errcode.SourceMissing, "no such file or folder")
	case err != nil:
		return err
	case info.Dir && !s.Recursive:
		for first, err := range filetree.Resuming(tree.Lister, s.Busy).List(ctx, tree.Root, backend.ListOptions{}) {
			if err != nil && first.Path == "" { // only the URL suggested that it is a folder
				return err
			}
			break
		}
		return errcode.Errorf(errcode.PathInvalid, "path is a folder; use -r to remove it and its contents")
	case info.Dir:
		return p.list(ctx, !isRoot && !s.Spec.Filter.Restricts())
	case s.At.IsFolder():
		return errcode.Errorf(errcode.PathInvalid, "path is a file or symlink, not a folder; omit the trailing slash to remove it")
	case s.Spec.Filter.Restricts():
		return errcode.Invalid(errcode.Filter, "filter", "filters cannot be used with a file or symlink; "+
			"omit the filter, or specify the folder with -r --include /NAME")
	}
	info.Path = ""
	return send(info, nil)
}

// namesFiles reports whether the selection is only a list of file paths.
func (s Selection) namesFiles() bool {
	rest := s.Wildcard
	rest.Files = nil
	isFiltered := rest.Restricts() || s.Spec.Filter.Restricts()
	descends := s.Recursive || s.Wildcard.ListsFolders()
	return !isFiltered && !descends
}

// lookUpFiles sends the named files without listing their folders, which may be huge. Like a listing, it omits those
// that are missing or hidden.
func (s Selection) lookUpFiles(ctx context.Context, backends *backend.Resolver, tree *filetree.Tree, send func(backend.Info, error) error) (err error) {
	rules := backends.RulesForMany()
	paths := s.Wildcard.Files
	found := make([]backend.Info, len(paths))
	errs := make([]error, len(paths))
	pool := &filework.Pool{Trees: []*filetree.Tree{tree}, Connections: tree.Connections}
	panics.ForEach(ctx, pool.Concurrency(), paths, func(i int, name string) {
		if tree.HiddenPart(name) == "" && rules(tree.At(name).URL()) == nil {
			found[i], errs[i] = tree.Describe(ctx, name)
			if !backend.IsMissing(errs[i]) {
				found[i].Path = name
			}
		}
	})
	for i, info := range found {
		if err == nil && info.Path != "" && !info.Dir {
			err = send(info, errs[i])
		}
	}
	return err
}

// lookUp describes the location without following symlinks. tree is the same location treated as a folder. It also
// detects root folders, which can be emptied but not removed: a bucket, a file root, or the top level of a remote or
// server.
func (s Selection) lookUp(ctx context.Context, backends *backend.Resolver, tree *filetree.Tree) (info backend.Info, isRoot bool, err error) {
	folder := backend.Info{Dir: true}
	named := filetree.WithoutSlash(s.At)
	switch {
	case tree.IsTop(ctx):
		return folder, true, nil
	case tree.Local != nil:
		info, err = tree.WholeLocal.Lstat(ctx, named)
		return info, false, err
	case tree.Scheme.HasBuckets():
		if !s.Recursive && !s.At.IsFolder() { // an object may have the same name as a folder
			if info, err = tree.Backend.Stat(ctx, named); !backend.IsMissing(err) {
				return info, false, err
			}
		}
		info, err = walk.Describe(ctx, backends, s.At, backend.ListOptions{})
		return info, false, err
	}

	if entry, listed, err := tree.EntryInParent(ctx); listed || err != nil {
		return entry, false, err
	}
	info, err = walk.Describe(ctx, backends, s.At, backend.ListOptions{})
	if err == nil && info.Dir && !s.At.IsFolder() {
		err = errcode.Errorf(errcode.PathInvalid,
			"folder is not listed by the server and may be a symlink; add a trailing slash to remove its contents anyway")
	}
	return info, false, err
}

// safeguard rejects removing files from the root folder, as well as patterns that look like mistakes.
func (s Selection) safeguard(ctx context.Context, tree *filetree.Tree) error {
	d := plan.Destruction{Root: tree.IsRoot(), Patterns: filter.Patterns{Filter: s.Spec.Filter, Removal: true}}
	return retry.Do(ctx, s.Busy, func() error { return filetree.SafeguardPatterns(ctx, d, tree, nil, false) })
}
