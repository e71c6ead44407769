// Package remove implements godwit rm. [Selection.Plan] finds the files and folders to remove, and [Entries]
// removes those that have not changed since.
package remove

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Entries removes the entries that [Selection.Plan] found at a location: first the files whose version is unchanged,
// then the empty folders. It returns each entry's error, which is nil if the entry is gone. If an error would fail all
// remaining entries, it is also returned separately.
func Entries(ctx context.Context, backends *backend.Resolver, at backend.Location, spec plan.Spec, planned []backend.Info) ([]*errcode.Error, error) {
	if err := checkRemoves(at); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(planned, func(info backend.Info) bool { return info.Path != "" || info.Dir }) {
		at = filetree.AsFolder(at)
	}
	tree, err := newTree(backends, at, &spec)
	if err != nil {
		return nil, err
	}
	if err := filetree.Safeguard(plan.Destruction{Root: at.IsFolder() && tree.IsRoot()}); err != nil {
		return nil, err
	}
	r := &remover{
		tree:     tree,
		rules:    backends.RulesForMany(),
		pool:     &filework.Pool{Trees: []*filetree.Tree{tree}, Connections: tree.Connections},
		planned:  planned,
		failures: make([]*errcode.Error, len(planned)),
	}
	for _, group := range inOrder(planned) {
		if err == nil {
			err = r.removeGroup(ctx, group)
			continue
		}
		for _, i := range group {
			r.failures[i] = backend.AsError(err)
		}
	}
	return r.failures, err
}

// inOrder groups the entries' indexes into sets that can be removed concurrently: first all files, then the folders by
// depth, deepest first.
func inOrder(planned []backend.Info) [][]int {
	var files []int
	folders := map[int][]int{}
	for i, info := range planned {
		if info.Dir {
			depth := strings.Count(info.Path, "/")
			folders[depth] = append(folders[depth], i)
		} else {
			files = append(files, i)
		}
	}
	groups := [][]int{files}
	for _, depth := range slices.Backward(slices.Sorted(maps.Keys(folders))) {
		groups = append(groups, folders[depth])
	}
	return groups
}

// remover removes the planned entries of a tree.
type remover struct {
	tree *filetree.Tree
	// rules applies the access rules to a URL; see [backend.Resolver.RulesForMany].
	rules   func(url string) *errcode.Error
	pool    *filework.Pool
	planned []backend.Info
	// failures holds one element per planned entry.
	failures []*errcode.Error
}

// errChanged is the error for a file that changed after it was selected for removal.
var errChanged = errors.New("not removed: file changed after it was listed; run the command again to remove it")

// removeGroup removes the entries with the given indexes.
func (r *remover) removeGroup(ctx context.Context, group []int) error {
	paths := make([]string, len(group))
	for n, i := range group {
		paths[n] = r.planned[i].Path
	}
	failures, err := r.pool.Each(ctx, paths, func(ctx context.Context, it *filework.Item) error {
		i := group[it.Index]
		err := r.removeEntry(ctx, it, r.planned[i])
		if errors.Is(err, errChanged) { // the pool would retry on SourceChanged
			r.failures[i] = errcode.Errorf(errcode.SourceChanged, "%v", err)
			return nil
		}
		return err
	})
	for n, i := range group {
		r.failures[i] = cmp.Or(r.failures[i], failures[n])
		if err == nil && failures[n] != nil && backend.IsBusy(failures[n]) {
			err = failures[n] // its parent folders must wait too
		}
	}
	return err
}

func (r *remover) removeEntry(ctx context.Context, it *filework.Item, info backend.Info) error {
	name := info.Path
	if info.Dir {
		name = strings.TrimSuffix(name, "/")
	}
	if err := r.checkPath(info, name); err != nil {
		return err
	}
	ctx = it.Share(ctx, &plan.Entry{}) // no content is sent, so files of any size share a connection
	if err := it.Connect(ctx); err != nil {
		return err
	}
	if info.Dir {
		return r.removeFolder(ctx, name)
	}
	return r.removeFile(ctx, it, name, new(r.tree.Version(info)))
}

// checkPath validates an entry's path, which is supplied by the caller. For a folder, name has no trailing slash.
func (r *remover) checkPath(info backend.Info, name string) error {
	if info.Path != "" {
		if e := plan.CheckListed(r.tree.Scheme, name); e != nil {
			return e
		}
	}
	// The access rules follow symlinks, so they cannot be applied to a symlink itself. Check its parent folder instead,
	// and check the path against the node's internal files separately.
	if r.tree.Root.IsFolder() && r.tree.HiddenPart(info.Path) != "" {
		return errcode.Errorf(errcode.PathDenied, "path contains godwit's state or keys, or belongs to another namespace")
	}
	checked := filetree.WithoutSlash(r.tree.At(name)).URL()
	isLink := !info.Dir && info.Version().Kind == content.Link
	if r.tree.Local != nil && isLink {
		checked, _ = place.ParentURL(checked)
	}
	if e := r.rules(checked); e != nil {
		return e
	}
	return r.tree.CheckDispensable(info.Path)
}

// removeFile removes a file if it still has the planned version. Otherwise it returns errChanged.
func (r *remover) removeFile(ctx context.Context, it *filework.Item, name string, planned *content.Version) error {
	if r.tree.Local != nil || planned.Kind == content.Regular { // a server would describe a symlink's target
		switch now, err := r.tree.Stat(ctx, name); {
		case errors.Is(err, backend.ErrNotPermitted) && planned.ETag != "": // the removal is conditional on the ETag
		case err != nil:
			return err
		case now == nil && r.tree.MayBeGarbled(name):
			return errcode.Errorf(errcode.ListName, "server did not list the exact object key")
		case now != nil && now.Kind == content.Link && planned.Kind == content.Link: // a symlink has no content to lose
		case now != nil && planned.Compare(now) == content.Unequal:
			return errChanged
		}
	}
	if r.tree.Local != nil {
		it.AwaitDisk(ctx) // many files share a flush
	}
	err := r.tree.Remove(ctx, name, planned)
	if storage.KindOf(err) != storage.ErrMismatch {
		return r.explainDenial(err)
	}
	now, err := r.tree.Stat(ctx, name)
	if now != nil {
		return errChanged
	}
	return err
}

// removeFolder removes an empty folder. name has no trailing slash.
func (r *remover) removeFolder(ctx context.Context, name string) error {
	at := filetree.WithoutSlash(r.tree.At(name))
	notEmpty := errcode.Errorf(errcode.DestExists, "folder is not empty; check for new files, files that could not be removed, or godwit's own files")
	folders, hasFolders := r.tree.Backend.(backend.FolderRemover)
	switch {
	case !hasFolders:
		return nil
	case r.tree.Local != nil && name == "":
		folders = r.tree.WholeLocal
	case r.tree.Scheme.HasHost(): // some servers remove folders recursively
		switch empty, err := r.tree.IsEmpty(ctx, filetree.AsFolder(at)); {
		case backend.IsMissing(err):
			return nil
		case err != nil:
			return err
		case !empty:
			return notEmpty
		}
	}
	err := folders.RemoveFolder(ctx, at)
	switch {
	case backend.IsMissing(err):
		return nil
	case errors.Is(err, fs.ErrExist):
		return notEmpty
	}
	return r.explainDenial(err)
}

// explainDenial converts an SFTP or FTP server's rejection of a removal to the error code used for local folders and
// buckets. It returns other errors, and nil, unchanged.
func (r *remover) explainDenial(err error) error {
	if r.tree.Scheme.OverHTTP() || !errcode.Has(err, errcode.Status) {
		return err
	}
	return &errcode.Error{
		Code:    errcode.StoreDenied,
		Message: backend.AsError(err).Message + "; check that you have permission to delete in the parent folder",
		Err:     backend.ErrNotPermitted,
	}
}
