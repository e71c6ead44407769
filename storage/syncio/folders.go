package syncio

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/syncs"
)

// Folders creates, adjusts and removes folders when a run writes no more files.
type Folders struct {
	// Waiting is called before each wait for a busy server. It may be nil.
	Waiting WaitFunc

	*pair
	lister *Lister
	guard  Guard
}

// Folders returns the last step of the run.
func (s *Syncer) Folders(guard Guard) *Folders {
	return &Folders{pair: s.pair, lister: s.Lister(), guard: guard}
}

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

// lastFolderOf returns the last folder that foldersOf yields.
func lastFolderOf(path string) string { return path[:strings.LastIndexByte(path, '/')+1] }

// prepareFolders creates the folders above a path with the modes of those above the path original in
// model, limited by the umask, so that no file becomes reachable for more users than its original. With
// exact it also sets the modes of existing folders, and ignores the umask. The owner always gets full
// access; see [Folders.Finish]. Nothing is done unless both ends are local, or the side clones folders.
func (x *side) prepareFolders(ctx context.Context, path string, model *side, original string, exact bool) error {
	if x.clonesFolders && x != model {
		if err := x.cloneFolders(ctx, path, model); err != nil {
			return err
		}
	}
	if x.Local == nil || model.Local == nil || x.prepared.isDone(lastFolderOf(path)) {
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

func (x *side) prepareFolder(ctx context.Context, folder string, model *side, original string, exact bool) error {
	mode, found := model.folderMode(original)
	if !found {
		return nil
	}
	store := x.Local
	if folder == "" {
		store = x.WholeLocal
	}
	if err := store.CreateFolder(ctx, x.At(folder), mode|ownerAccess); err != nil {
		return err
	}
	if exact {
		_ = x.Local.ChmodFolder(ctx, x.At(folder), mode|ownerAccess) // Finish reports the error
	}
	return nil
}

// folderMode returns the mode of a local folder, whose path is "" or ends in a slash.
func (x *side) folderMode(folder string) (mode fs.FileMode, found bool) {
	info, err := os.Stat(x.Name(folder))
	if err != nil || !info.IsDir() {
		return 0, false
	}
	return info.Mode() & backend.FolderBits, true
}

// Finish gives the folders of the destination the modes of their sources, if the sync copies
// permissions. It is called when no more files are written, and returns the folders that have failed.
func (f *Folders) Finish(ctx context.Context) (folderErrs []syncs.FolderError) {
	if !f.rules.Perms {
		return nil
	}
	x := f.destination
	var finish func(folder string)
	finish = func(folder string) {
		want, inSource := f.source.folderMode(folder)
		have, exists := x.folderMode(folder)
		if !inSource || !exists || x.HiddenPart(folder) != "" || len(folderErrs) >= syncs.MaxFolderErrors {
			return
		}
		subfolders, err := f.subfolders(ctx, folder)
		for _, below := range subfolders {
			finish(below)
		}
		want |= ownerListing
		if err == nil && want != have {
			err = f.chmodFolder(ctx, folder, want)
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
func (f *Folders) chmodFolder(ctx context.Context, folder string, mode fs.FileMode) error {
	if err := f.guard.check(ctx); err != nil {
		return err
	}
	err := f.destination.Local.ChmodFolder(ctx, f.destination.At(folder), mode)
	if folder == "" && errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// subfolders returns the selected folders in a folder of a local destination.
func (f *Folders) subfolders(ctx context.Context, folder string) (folders []string, err error) {
	x := f.destination
	for info, err := range x.Local.List(ctx, x.At(folder), backend.ListOptions{}) {
		if err != nil && info.Path == "" {
			return folders, err
		}
		if path := folder + info.Path; err == nil && info.Dir && !f.rules.Filter.SkipsFolder(path) {
			folders = append(folders, path)
		}
	}
	return folders, nil
}
