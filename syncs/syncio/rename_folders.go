package syncio

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

// This file renames whole folders for a move within one disk or server. Anything left is moved file by file.

// maxRenaming is the maximum number of folders that one call to RenameFolders returns. It is limited because their
// paths are saved in the sync's state.
const maxRenaming = 200

// RenameFolders renames the folders found by an earlier call and returns how many were renamed. It then finds the next
// folders to rename: source folders that are missing from the destination. It is idempotent.
func (s *Syncer) RenameFolders(ctx context.Context, guard Guard, folders []string) (count int64, next []string, err error) {
	if !s.rules.Renames {
		return 0, nil, nil
	}
	ctx = guard.fence(ctx)
	search := folderSearch{pair: s.pair, mounts: s.Mounts().Points()}
	if len(folders) == 0 {
		if whole, err := search.findsSource(ctx); whole || err != nil {
			return 0, []string{""}, err
		}
	}
	for _, folder := range folders {
		renamed, err := s.renameFolder(ctx, folder)
		if err != nil {
			return 0, nil, err
		}
		if renamed {
			count++
		}
		search.after = folder
	}
	err = search.descend(ctx, "")
	if err == nil && len(search.found) > 0 && search.after == "" {
		err = s.overlap.CheckApart(ctx, guard)
	}
	return count, search.found, err
}

// renameFolder renames a folder and reports whether it was renamed, by this call or an earlier one.
func (p *pair) renameFolder(ctx context.Context, folder string) (bool, error) {
	if folder != "" {
		if err := p.destination.cloneFolders(ctx, strings.TrimSuffix(folder, "/"), p.source); err != nil {
			return false, ifStopsRun(err)
		}
	}
	err := filemove.Rename(ctx, p.source.fromAbove(folder), p.destination.fromAbove(folder), false)
	if !errcode.Has(err, errcode.NotRenamed) {
		return err == nil, err
	}
	if _, err := p.source.IsEmpty(ctx, p.source.At(folder)); !backend.IsMissing(err) {
		return false, ifStopsRun(err)
	}
	_, err = p.destination.IsEmpty(ctx, p.destination.At(folder))
	return err == nil, ifStopsRun(err)
}

// ifStopsRun returns err if it should stop the run. It returns nil for a per-path error, which the plan will report.
func ifStopsRun(err error) error {
	if err == nil || filetree.IsRefused(err) {
		return nil
	}
	return err
}

// folderSearch finds folders that can be renamed, in path order.
type folderSearch struct {
	*pair
	mounts []string
	// after is the last folder found by an earlier search.
	after string
	found []string
}

// findsSource reports whether the source folder itself can be renamed.
func (f *folderSearch) findsSource(ctx context.Context) (bool, error) {
	if f.rules.Filter.Restricts() {
		return false, nil
	}
	if isFolder, err := filemove.IsFolder(ctx, f.source.fromAbove("")); !isFolder {
		return false, err
	}
	if _, err := f.destination.IsEmpty(ctx, f.destination.Root); !backend.IsMissing(err) {
		return false, ifStopsRun(err)
	}
	return f.isMovable(ctx, ""), nil
}

// descend searches inside a folder that is not renamed as a whole.
func (f *folderSearch) descend(ctx context.Context, folder string) error {
	subfolders, err := f.source.names(ctx, folder, func(name string) bool { return strings.HasSuffix(name, "/") })
	if err != nil || len(subfolders) == 0 {
		return ifStopsRun(err)
	}
	has := func(names []string, name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	}
	taken, err := f.destination.names(ctx, folder, func(name string) bool { return has(subfolders, name) || has(subfolders, name+"/") })
	if err != nil && !backend.IsMissing(err) {
		return ifStopsRun(err)
	}
	for _, name := range subfolders {
		path := folder + name
		leadsToAfter := path != f.after && strings.HasPrefix(f.after, path)
		switch {
		case len(f.found) == maxRenaming:
			return nil
		case path <= f.after && !leadsToAfter, has(taken, strings.TrimSuffix(name, "/")), f.isReserved(path):
		case !leadsToAfter && !has(taken, name) && f.isMovable(ctx, path):
			f.found = append(f.found, path)
		default:
			if err := f.descend(ctx, path); err != nil {
				return err
			}
		}
	}
	return nil
}

// names returns the sorted names in a folder that are accepted by selects. Folder names end in a slash.
func (x *side) names(ctx context.Context, folder string, selects func(name string) bool) (names []string, _ error) {
	for info, err := range x.Lister.List(ctx, x.At(folder), backend.ListOptions{}) {
		if err != nil && info.Path == "" {
			return nil, err
		}
		if err == nil && selects(info.Path) {
			names = append(names, info.Path)
		}
	}
	return names, nil
}

// isReserved reports whether a path is reserved for the node's internal files at either the source or the destination.
func (f *folderSearch) isReserved(path string) bool {
	return f.source.HiddenPart(path) != "" || f.destination.HiddenPart(path) != ""
}

// isMovable reports whether a folder contains nothing that must stay: no mount points and none of godwit's own files.
// Folders on a server are not searched.
func (f *folderSearch) isMovable(ctx context.Context, folder string) bool {
	x := f.source
	if x.Local == nil {
		return true
	}
	isInside := func(point string) bool { return strings.HasPrefix(point+"/", x.RealPath+"/"+folder) }
	return !slices.ContainsFunc(f.mounts, isInside) && !f.holdsOwnFiles(ctx, folder)
}

// holdsOwnFiles reports whether a local folder may hold the node's files or temporary files. It reads only
// names, which takes a fraction of the time of a listing.
func (f *folderSearch) holdsOwnFiles(ctx context.Context, folder string) bool {
	x := f.source
	entries, err := os.ReadDir(x.Name(folder))
	if ctx.Err() != nil || (err != nil && x.Hidden != nil) {
		return true
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		path := folder + e.Name()
		_, aside := filemove.Original(e.Name())
		switch {
		case aside, walk.Temporary(e.Name()), f.isReserved(path):
			return true
		case e.Type() == fs.ModeSymlink:
			return x.CheckDispensable(path) != nil
		}
		return e.IsDir() && f.holdsOwnFiles(ctx, path+"/")
	})
}
