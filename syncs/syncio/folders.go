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
	// othersListing is what the usual umask leaves to group and others. A folder that lacks some of it is private.
	othersListing = 0o055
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
// access; see [Folders.Finish]. Nothing is done unless both ends have modes, or the side clones folders.
func (x *side) prepareFolders(ctx context.Context, path string, model *side, original string, exact bool) error {
	if x.clonesFolders && x != model {
		if err := x.cloneFolders(ctx, path, model); err != nil {
			return err
		}
	}
	if !x.hasModes() || !model.hasModes() || x.prepared.isDone(lastFolderOf(path)) {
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

func (x *side) hasModes() bool {
	_, onServer := x.Backend.(backend.ModeSetter)
	return onServer || x.Local != nil
}

func (x *side) prepareFolder(ctx context.Context, folder string, model *side, original string, exact bool) error {
	if x.Local != nil && model.Local == nil && !exact {
		if _, exists := x.localFolderMode(folder); exists { // the server need not be asked
			return nil
		}
	}
	// The finished downloads of the folder wait for this lookup, so it must not queue behind all other downloads.
	mode, found, err := model.folderMode(hostgate.WithClass(ctx, hostgate.Urgent), original)
	if !found {
		return err
	}
	switch server, onServer := x.Backend.(backend.ModeSetter); {
	case onServer && !exact && mode&othersListing == othersListing:
		// The upload creates the folder. Doing so here would cost a round trip for each level of a tree.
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

// folderMode returns the mode of a folder, whose path is "" or ends in a slash. A folder of which a server tells no
// mode is not found.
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

// prefetchedAtATime is how many folder modes are requested at a time.
const prefetchedAtATime = 64

// prefetchFolderModes requests, in the background, the modes of the folders that copying entries creates at a local
// destination. Otherwise a downloaded file waits one round trip for each new folder above it. The caller must call stop.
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
			if mode, found, _ := x.folderMode(ctx, folder); found { // after an error, prepareFolder repeats the request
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

// chmodFolder sets the mode of a folder. The folder of the side itself may belong to another user, as a shared
// folder does, and then keeps its mode.
func (x *side) chmodFolder(ctx context.Context, folder string, mode fs.FileMode) (err error) {
	if server, onServer := x.Backend.(backend.ModeSetter); onServer {
		err = server.SetMode(ctx, x.At(folder), mode)
	} else {
		err = x.Local.ChmodFolder(ctx, x.At(folder), mode)
	}
	if folder == "" && (errors.Is(err, fs.ErrPermission) || errcode.Has(err, errcode.Status)) {
		return nil
	}
	return err
}

// Finish gives the folders of the destination the modes of their sources, if the sync copies
// permissions. It is called when no more files are written, and returns the folders that have failed.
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

// folderModes returns the known modes of the selected folders of a side that wanted accepts. The plan has reported
// the folders that cannot be listed.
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
