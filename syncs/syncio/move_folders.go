package syncio

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file handles folders during a move.

// openArchive sets the archive folder, if there is one, and hides it from source listings.
func (s *Syncer) openArchive(backends *backend.Resolver) (err error) {
	if s.spec.ArchiveDir == "" {
		return nil
	}
	at := s.source.Root
	at.Place = place.Of(s.spec.ArchiveDir)
	if s.archive, err = newSide(backends, at, filetree.Options{}); err != nil {
		return err
	}
	folder := s.pathInSource(s.archive)
	if folder == "" {
		return s.checkLocalFolders(s.archive)
	}
	s.source.hide(func(path string) bool { return strings.HasPrefix(path, folder) })
	return checkApart(s.destination, s.archive)
}

// pathInSource returns the path of a folder within the source, or "" if it is elsewhere.
func (p *pair) pathInSource(x *side) string {
	folder, inside := strings.CutPrefix(x.Root.Path(), p.source.Root.Path())
	if p.source.Local != nil {
		folder, inside = strings.CutPrefix(x.RealPath+"/", p.source.RealPath+"/")
	}
	if !inside {
		return ""
	}
	return folder
}

func (m move) isEmptied(l *Lister, err *errcode.Error) bool {
	if l.rules.RemoveSourceDirs {
		return l.emptied && err.Code == errcode.SourceMissing
	}
	return m.deliverer.isEmptied(l, err)
}

// RemoveSource removes empty folders from the source, if the sync is configured to do so. With a filter, it removes
// only folders that contained removed files, and never the source folder itself. A leftover folder is harmless, so an
// error is reported only if the server stays busy.
func (f *Folders) RemoveSource(ctx context.Context, removed iter.Seq[string]) []plan.FolderError {
	if !f.rules.RemoveSourceDirs {
		return nil
	}
	ctx = f.guard.fence(ctx)
	markers, err := f.markersAbove(ctx, removed)
	if backend.IsBusy(err) {
		return []plan.FolderError{{Err: backend.AsError(err)}}
	}
	var folders map[string]bool
	if f.rules.Filter.Restricts() {
		folders = foldersAbove(removed)
	} else if folders, err = f.listSource(ctx); err != nil {
		return []plan.FolderError{{Err: backend.AsError(err)}}
	}
	for folder := range markers {
		folders[folder] = true
	}
	levels := map[int][]string{}
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(folders))) {
		depth := strings.Count(folder, "/")
		levels[depth] = append(levels[depth], folder)
	}
	for _, depth := range slices.Backward(slices.Sorted(maps.Keys(levels))) {
		switch stop := f.removeLevel(ctx, levels[depth], markers); {
		case stop == nil:
		case errcode.Has(stop.Err, errcode.ListHidden):
			return nil
		default:
			return []plan.FolderError{*stop}
		}
	}
	return nil
}

// removeLevel removes those of the source folders that are empty. On a server it removes several at a time, so none may
// contain another. It returns an error only if no further folder should be tried.
func (f *Folders) removeLevel(ctx context.Context, folders []string, markers map[string]*content.Version) *plan.FolderError {
	var stop atomic.Pointer[plan.FolderError]
	limit := 1
	if f.source.Scheme.HasHost() {
		limit = f.concurrency
	}
	panics.ForEach(ctx, limit, folders, func(_ int, folder string) {
		if stop.Load() != nil || cmp.Or(ctx.Err(), f.guard.check(ctx)) != nil {
			return
		}
		err := f.removeEmpty(ctx, f.source, folder, f.Waiting)
		if marker := markers[folder]; marker != nil && err == nil {
			err = f.removeMarker(ctx, folder, marker)
		}
		// If the server omits hidden files from this folder's listing, it does so in every folder.
		hides := errcode.Has(err, errcode.ListHidden) && f.rules.Filter.SelectsDotFiles(folder)
		if hides || backend.IsBusy(err) {
			stop.CompareAndSwap(nil, &plan.FolderError{Folder: folder, Err: backend.AsError(err)})
		}
	})
	return stop.Load()
}

// foldersAbove returns the folders that contain any of the paths, except for the root.
func foldersAbove(paths iter.Seq[string]) map[string]bool {
	folders := map[string]bool{}
	for path := range paths {
		for folder := range foldersOf(path) {
			folders[folder] = true
		}
	}
	delete(folders, "")
	return folders
}

// listSource returns the source folders that can be listed. It fails only if the server stays busy.
func (f *Folders) listSource(ctx context.Context) (map[string]bool, error) {
	if f.copied != nil {
		return f.copied, nil
	}
	return retry.Get(ctx, f.whileBusy("", f.Waiting), func() (map[string]bool, error) {
		tree := f.lister.listFolders(ctx, f.source.Tree, nil)
		for _, failed := range tree.folderErrs {
			if backend.IsBusy(failed.Err) {
				return nil, failed.Err
			}
		}
		return tree.folders, nil
	})
}

// emptiesIntoBucket reports whether the run removes all empty source folders and its destination is a bucket.
func (f *Folders) emptiesIntoBucket() bool {
	removesAll := f.rules.RemoveSourceDirs && !f.rules.Filter.Restricts()
	return removesAll && f.destination.Scheme.HasBuckets()
}

// movesMarkers reports whether the run moves files between buckets and removes empty source folders, in which case it
// must first create those folders at the destination.
func (f *Folders) movesMarkers() bool { return f.emptiesIntoBucket() && f.source.Scheme.HasBuckets() }

// unmovedFolders returns the innermost empty source folders that are missing from the destination, including the source
// itself if withRoot is set. folderErrs holds the errors from listing the source.
func (f *Folders) unmovedFolders(ctx context.Context, withRoot bool) (folders []string, folderErrs []plan.FolderError) {
	want := f.lister.listFolders(ctx, f.source.Tree, nil)
	maps.DeleteFunc(want.folders, func(folder string, _ bool) bool { return want.occupied[folder] || (folder == "" && !withRoot) })
	if len(want.folders) == 0 {
		return nil, want.folderErrs
	}
	have := f.lister.listFolders(ctx, f.destination.Tree, nil).folders
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(want.folders))) {
		if !have[folder] {
			folders = append(folders, folder)
		}
		for above := range foldersOf(folder) {
			have[above] = true
		}
	}
	return folders, want.folderErrs
}

// Dropped returns the number of empty folders that a move is about to remove without recreating them, which happens
// when the destination is a bucket and the source is not. It returns 0 if a recipient may have emptied the folders by
// collecting their files.
func (f *Folders) Dropped(ctx context.Context) int64 {
	if !f.emptiesIntoBucket() || f.movesMarkers() || f.rules.MayHaveRecipient {
		return 0
	}
	// Ignore errors, because a folder that cannot be listed is not removed either.
	folders, _ := f.unmovedFolders(ctx, false)
	return int64(len(folders))
}

// copyMarkers creates the source's empty folders in the destination bucket, and returns the folders that failed.
func (f *Folders) copyMarkers(ctx context.Context) []plan.FolderError {
	x := f.destination
	store, ok := x.Backend.(backend.FolderMarker)
	if !ok {
		return nil
	}
	// Also recreate the source folder itself if it is empty, unless it is a whole bucket, which a move never removes.
	folders, folderErrs := f.unmovedFolders(ctx, f.source.Root.Path() != "")
	for _, folder := range folders {
		to := f.targetIn(x, folder)
		to.Header = placement(f.header)
		err := store.MarkFolder(ctx, to.At, to.CompleteOptions)
		if err == nil {
			continue
		}
		e := backend.AsError(err)
		folderErrs = append(folderErrs, plan.FolderError{Folder: folder, AtDestination: true, Err: e})
		if mustGiveUp(ctx, folderErrs) {
			break
		}
	}
	return folderErrs
}
