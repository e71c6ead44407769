package syncio

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"slices"

	"godwit/storage/backend"
	"godwit/transfer/syncs"
)

const (
	// ownerListing lets the sync list a folder. A copy always has it, or no later run could enter it.
	ownerListing = 0o500
	// ownerAccess also lets the sync change the entries of a folder.
	ownerAccess = 0o700
)

// foldersOf yields the folders above a path, each with a final slash, beginning with "" for the root.
func foldersOf(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		more := yield("")
		for i := 0; more && i < len(path); i++ {
			if path[i] == '/' {
				more = yield(path[:i+1])
			}
		}
	}
}

// prepareFolders creates the folders above a path with the modes of those above the path original in
// model, limited by the umask, so that no file becomes reachable for more users than its original. With
// exact it also sets the modes of existing folders, and ignores the umask. The owner always gets full
// access; see [Syncer.FinishFolders]. Nothing is done unless both ends are local, or the end clones folders.
func (x *end) prepareFolders(ctx context.Context, path string, model *end, original string, exact bool) error {
	if x.clonesFolders && x != model {
		if err := x.cloneFolders(ctx, path, model); err != nil {
			return err
		}
	}
	if x.local == nil || model.local == nil {
		return nil
	}
	originals := slices.Collect(foldersOf(original))
	for i, folder := range slices.Collect(foldersOf(path)) {
		prepare := func() error { return x.prepareFolder(ctx, folder, model, originals[i], exact) }
		if err := x.prepared.do(ctx, folder, prepare); err != nil {
			return err
		}
	}
	return nil
}

func (x *end) prepareFolder(ctx context.Context, folder string, model *end, original string, exact bool) error {
	mode, found := model.folderMode(original)
	if !found {
		return nil
	}
	store := x.local
	if folder == "" {
		store = x.wholeLocal
	}
	if err := store.CreateFolder(ctx, x.at(folder), mode|ownerAccess); err != nil {
		return err
	}
	if exact {
		_ = x.local.ChmodFolder(ctx, x.at(folder), mode|ownerAccess) // FinishFolders reports the error
	}
	return nil
}

// openFolders gives the owner full access to the existing folders above the entry's path, if they have
// got the modes of their source.
func (t *task) openFolders(ctx context.Context) {
	if !t.rules.Perms {
		return
	}
	x := t.destination
	for folder := range foldersOf(t.Path) {
		if mode, found := x.folderMode(folder); found && mode&ownerAccess != ownerAccess {
			_ = x.local.ChmodFolder(ctx, x.at(folder), mode|ownerAccess) // the deletion reports the error
		}
	}
}

// folderMode returns the mode of a local folder, whose path is "" or ends in a slash.
func (x *end) folderMode(folder string) (mode fs.FileMode, found bool) {
	info, err := os.Stat(x.name(folder))
	if err != nil || !info.IsDir() {
		return 0, false
	}
	return info.Mode() & backend.FolderBits, true
}

// FinishFolders gives the folders of the destination the modes of their sources, if the sync copies
// permissions. It is called when no more files are written, and returns the folders that have failed.
func (s *Syncer) FinishFolders(ctx context.Context, guard func(context.Context) error) (folderErrs []syncs.FolderError) {
	if !s.rules.Perms {
		return nil
	}
	x := s.destination
	p := s.newPage(nil, Hooks{Guard: guard})
	var finish func(folder string)
	finish = func(folder string) {
		want, inSource := s.source.folderMode(folder)
		have, exists := x.folderMode(folder)
		if !inSource || !exists || x.hiddenPart(folder) != "" || len(folderErrs) >= syncs.MaxFolderErrors {
			return
		}
		subfolders, err := s.subfolders(ctx, folder)
		for _, below := range subfolders {
			finish(below)
		}
		want |= ownerListing
		if err == nil && want != have {
			err = p.chmodFolder(ctx, folder, want)
		}
		if err != nil {
			folderErrs = append(folderErrs, syncs.FolderError{Folder: folder, AtDestination: true, Err: backend.AsError(err)})
		}
	}
	finish("")
	return folderErrs
}

// chmodFolder sets the mode of a folder of the destination. The destination folder itself may belong to
// another user, as a shared folder does, and then keeps its mode.
func (p *page) chmodFolder(ctx context.Context, folder string, mode fs.FileMode) error {
	if err := p.guard(ctx); err != nil {
		return err
	}
	err := p.destination.local.ChmodFolder(ctx, p.destination.at(folder), mode)
	if folder == "" && errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// subfolders returns the selected folders in a folder of a local destination.
func (s *Syncer) subfolders(ctx context.Context, folder string) (folders []string, err error) {
	x := s.destination
	for info, err := range x.local.List(ctx, x.at(folder), backend.ListOptions{}) {
		if err != nil && info.Path == "" {
			return folders, err
		}
		if path := folder + info.Path; err == nil && info.Dir && !s.rules.Filter.SkipsFolder(path) {
			folders = append(folders, path)
		}
	}
	return folders, nil
}
