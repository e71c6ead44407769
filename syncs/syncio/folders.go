package syncio

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Folders creates, updates and removes folders after a run has written all its files.
type Folders struct {
	// Waiting is called before each wait for a busy server, possibly concurrently. It may be nil.
	Waiting WaitFunc

	*pair
	lister *Lister
	guard  Guard
	// concurrency is how many folders on a server are removed at a time.
	concurrency int
	// copied holds the source folders that [Folders.Copy] found, or nil.
	copied map[string]bool
}

// Folders returns the [Folders] that updates folders at the end of the run.
func (s *Syncer) Folders(guard Guard) *Folders {
	return &Folders{pair: s.pair, lister: s.Lister(), guard: guard, concurrency: s.pool.Concurrency()}
}

const (
	// ownerListing is the mode bits that the sync needs to list a folder. They are always set on a copied folder, or
	// later runs could not enter it.
	ownerListing = 0o500
	// ownerAccess also lets the sync modify a folder's contents.
	ownerAccess = 0o700
)

// foldersOf yields a path's ancestor folders, each with a trailing slash, starting with "" for the root.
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

// prepareFolders creates the parent folders of path. Each gets the mode of the corresponding parent of original in
// model, limited by the umask, so that a copy is never accessible to more users than its source. If exact is set, it
// also updates existing folders and ignores the umask. The owner always gets full access; see [Folders.Finish]. It does
// nothing unless both sides support modes or x.clonesFolders is set.
func (x *side) prepareFolders(ctx context.Context, path string, model *side, original string, exact bool) error {
	if x.clonesFolders && x != model {
		if err := x.cloneFolders(ctx, path, model); err != nil {
			return err
		}
	}
	if !x.takesFolderModes(model) || x.prepared.isDone(lastFolderOf(path)) {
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

// takesFolderModes reports whether x's new folders get their modes from model. On FTP, that applies only to backups,
// because other new files get the server's default mode.
func (x *side) takesFolderModes(model *side) bool {
	if !x.supportsModes() || !model.supportsModes() {
		return false
	}
	bothHaveModes := x.Scheme.HasModes() && model.Scheme.HasModes()
	return x.holdsBackups || bothHaveModes
}

func (x *side) supportsModes() bool {
	_, onServer := x.Backend.(backend.ModeSetter)
	return onServer || x.Local != nil
}

func (x *side) prepareFolder(ctx context.Context, folder string, model *side, original string, exact bool) error {
	if x.Local != nil && model.Local == nil && !exact {
		if _, exists := x.localFolderMode(folder); exists { // no need to query the server
			return nil
		}
	}
	// Look up the source folder's mode with high priority. Finished downloads cannot be stored until the folder is
	// created with that mode, so the request must not queue behind other downloads.
	mode, found, err := model.folderMode(hostgate.WithClass(ctx, hostgate.Urgent), original)
	if !found {
		return err
	}
	switch server, onServer := x.Backend.(backend.ModeSetter); {
	case onServer && !exact && !backend.IsPrivateFolder(mode):
		// The folder is not private, so let the upload create it with the default mode. Creating it here would cost an
		// extra round trip for each directory level.
	case onServer:
		err = server.CreateFolder(ctx, x.At(folder), mode|ownerAccess)
	case folder == "":
		err = x.WholeLocal.CreateFolder(ctx, x.At(folder), mode|ownerAccess)
	default:
		err = x.Local.CreateFolder(ctx, x.At(folder), mode|ownerAccess)
	}
	if err == nil && exact {
		_ = x.chmodFolder(ctx, folder, mode|ownerAccess) // Finish reports the error
	}
	return err
}

// folderMode returns the mode of a folder, whose path is "" or ends in a slash. found is false if the server reports no
// mode.
func (x *side) folderMode(ctx context.Context, folder string) (mode fs.FileMode, found bool, err error) {
	server, onServer := x.Backend.(backend.ModeSetter)
	if !onServer {
		mode, found = x.localFolderMode(folder)
		return mode, found, nil
	}
	if prefetched, ok := x.folderModes.LoadAndDelete(folder); ok {
		return prefetched.(fs.FileMode), true, nil
	}
	info, err := server.Describe(ctx, x.At(folder))
	if err != nil && !filetree.IsRefused(err) {
		return 0, false, err
	}
	return info.Mode, info.Dir && info.Mode != 0, nil
}

// prefetchedAtATime is the number of folder modes requested concurrently.
const prefetchedAtATime = 64

// prefetchFolderModes fetches, in the background, the modes for the folders that copying entries will create at a local
// destination. Otherwise each downloaded file would wait one round trip per new ancestor folder. The caller must call
// stop.
func (x *side) prefetchFolderModes(ctx context.Context, entries []plan.Entry, destination *side) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	folders := map[string]bool{}
	for i := range entries {
		for folder := range foldersOf(entries[i].Path) {
			folders[folder] = folders[folder] || entries[i].Action == plan.Copy
		}
	}
	maps.DeleteFunc(folders, func(_ string, needed bool) bool { return !needed })
	var background sync.WaitGroup
	background.Go(panics.Guard(ctx, func() {
		panics.ForEach(ctx, prefetchedAtATime, slices.Sorted(maps.Keys(folders)), func(_ int, folder string) {
			if _, exists := destination.localFolderMode(folder); exists || ctx.Err() != nil {
				return
			}
			if mode, found, _ := x.folderMode(ctx, folder); found { // on error, prepareFolder retries the request
				x.folderModes.Store(folder, mode)
			}
		})
	}))
	return func() {
		cancel()
		background.Wait()
		x.folderModes.Clear()
	}
}

func (x *side) localFolderMode(folder string) (mode fs.FileMode, found bool) {
	info, err := os.Stat(x.Name(folder))
	if err != nil || !info.IsDir() {
		return 0, false
	}
	return info.Mode() & backend.FolderBits, true
}

// chmodFolder sets a folder's mode. The root folder may belong to another user, for example if it is shared, and then
// keeps its mode.
func (x *side) chmodFolder(ctx context.Context, folder string, mode fs.FileMode) (err error) {
	if server, onServer := x.Backend.(backend.ModeSetter); onServer {
		err = server.SetMode(ctx, x.At(folder), mode)
	} else {
		err = x.Local.ChmodFolder(ctx, x.At(folder), mode)
	}
	denied := errors.Is(err, fs.ErrPermission) || errcode.Has(err, errcode.Status)
	if folder == "" && denied {
		return nil
	}
	return err
}

// Finish sets the destination folders' modes to match the source, if the sync copies permissions. It is called after
// all files are written, and returns the folders that failed.
func (f *Folders) Finish(ctx context.Context) (folderErrs []plan.FolderError) {
	if !f.rules.Perms {
		return nil
	}
	wanted, err := f.folderModes(ctx, f.source, func(string) bool { return true })
	if err != nil {
		return []plan.FolderError{{Err: backend.AsError(err)}}
	}
	present, err := f.folderModes(ctx, f.destination, func(folder string) bool {
		_, inSource := wanted[folder]
		return inSource
	})
	if err != nil {
		return []plan.FolderError{{AtDestination: true, Err: backend.AsError(err)}}
	}
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(present))) {
		mode, inSource := wanted[folder]
		mode |= ownerListing
		if !inSource || mode == present[folder] || len(folderErrs) >= syncs.MaxFolderErrors {
			continue
		}
		err := f.guard.check(ctx)
		if err == nil {
			err = f.destination.chmodFolder(ctx, folder, mode)
		}
		if err != nil {
			folderErrs = append(folderErrs, plan.FolderError{Folder: folder, AtDestination: true, Err: backend.AsError(err)})
		}
	}
	return folderErrs
}

// folderModes returns the modes of the folders in x that pass the filter and for which wanted returns true. It skips
// folders whose mode is unknown, and folders that cannot be listed, which were already reported during planning.
func (f *Folders) folderModes(ctx context.Context, x *side, wanted func(folder string) bool) (map[string]fs.FileMode, error) {
	mode, found, err := x.folderMode(ctx, "")
	if !found {
		return nil, err
	}
	modes := map[string]fs.FileMode{"": mode}
	opts := x.ListOptions()
	opts.Folders = true
	opts.Skip = func(path string) bool {
		return !strings.HasSuffix(path, "/") || !wanted(path) || f.rules.Filter.SkipsFolder(path) || x.HiddenPart(path) != ""
	}
	for info, err := range x.Lister.List(ctx, x.Root, opts) {
		switch {
		case err != nil && info.Path == "":
			return nil, err
		case err == nil && (info.Mode != 0 || x.Local != nil):
			modes[info.Path] = info.Mode
		}
	}
	return modes, nil
}
