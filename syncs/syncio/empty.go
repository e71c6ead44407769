package syncio

import (
	"context"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Copy creates the source folders that are missing from the destination, if the sync copies empty folders. If copied is
// not nil, it first removes empty folders that exist only at the destination: those that copied yields and their
// parents, or with --delete=all every one. It is called after all files are written, and returns the folders that failed.
func (f *Folders) Copy(ctx context.Context, copied iter.Seq[string]) []plan.FolderError {
	if !f.rules.EmptyDirs && !f.movesMarkers() {
		return nil
	}
	ctx = f.guard.fence(ctx)
	if f.movesMarkers() {
		return f.copyMarkers(ctx)
	}
	prune := copied != nil
	want := f.lister.listFolders(ctx, f.source.Tree, nil)
	if len(want.folderErrs) == 0 {
		f.copied = want.folders
	}
	if len(want.folders) == 0 && !prune { // a move already removed the source
		return want.folderErrs
	}
	have := f.lister.listFolders(ctx, f.destination.Tree, func(folder string) bool { return !prune && !want.folders[folder] })
	folderErrs := want.folderErrs
	if prune && len(folderErrs) == 0 {
		removable := have.folders
		if f.rules.Delete != plan.DeleteAll {
			removable = foldersAbove(copied)
		}
		for _, folder := range slices.Backward(slices.Sorted(maps.Keys(removable))) {
			if !want.folders[folder] && folder != "" && f.guard.check(ctx) == nil {
				if err := f.removeIfEmpty(ctx, strings.TrimSuffix(folder, "/"), f.Waiting); backend.IsBusy(err) {
					return []plan.FolderError{{Folder: folder, AtDestination: true, Err: backend.AsError(err)}}
				}
			}
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(want.folders)) {
		if have.folders[folder] {
			continue
		}
		if err := f.createFolder(ctx, folder, have.links); err != nil {
			e := backend.AsError(err)
			folderErrs = append(folderErrs, plan.FolderError{Folder: folder, AtDestination: true, Err: e})
			if mustGiveUp(ctx, folderErrs) {
				break
			}
		}
	}
	return folderErrs
}

// mustGiveUp reports whether the remaining folders are skipped after the last of folderErrs.
func mustGiveUp(ctx context.Context, folderErrs []plan.FolderError) bool {
	last := folderErrs[len(folderErrs)-1]
	return filetree.StopsRun(last.Err) || ctx.Err() != nil || len(folderErrs) >= syncs.MaxFolderErrors
}

// createFolder creates a folder at the destination, unless its path goes through one of the symlinks in links.
func (f *Folders) createFolder(ctx context.Context, folder string, links map[string]bool) error {
	x := f.destination
	name := strings.TrimSuffix(folder, "/")
	if folder != "" {
		if err := f.rules.CheckPath(name); err != nil {
			return err
		}
	}
	if x.HiddenPart(folder) != "" {
		return errReserved()
	}
	inTheWay := errcode.Errorf(errcode.NameCollision, "cannot create folder: a file or symlink is in the way; remove it")
	inTheWay.Message += f.policy.suggestDelete(", or use 'godwit sync --delete' (--delete=all if that sync did not write it)")
	for above := range foldersOf(folder) {
		if links[above] {
			return inTheWay
		}
	}
	if folder != "" && x.HasFileAbove(ctx, folder) {
		return inTheWay
	}
	if err := f.guard.check(ctx); err != nil {
		return err
	}
	if err := x.prepareFolders(ctx, folder, f.source, folder, f.rules.Perms); err != nil {
		return err
	}
	if x.Local != nil {
		store := x.Local
		if folder == "" {
			store = x.WholeLocal
		}
		if err := store.CreateFolder(ctx, x.At(folder), fs.ModePerm); err != nil {
			return err
		}
		return store.SyncFolder(ctx, x.At(folder))
	}
	if creator, ok := x.Backend.(backend.FolderCreator); ok {
		if err := creator.CreateFolders(ctx, x.At(folder)); err != nil {
			return err
		}
	}
	if _, err := x.IsEmpty(ctx, x.At(folder)); err != nil {
		if filetree.StopsRun(backend.AsError(err)) {
			return err
		}
		return errcode.Errorf(errcode.Status, "server denied creating the folder; check the permissions, or pass --empty-dirs=false")
	}
	return nil
}
