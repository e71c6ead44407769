package syncio

import (
	"context"
	"strings"
	"sync"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// folderSet holds one side's selected folders, with trailing slashes.
type folderSet struct {
	folders map[string]bool
	// occupied holds the folders that contain a file at any depth.
	occupied map[string]bool
	// links holds the symlinks, also with trailing slashes.
	links      map[string]bool
	folderErrs []plan.FolderError
}

// SourceFolders returns a function that reports whether the source has a selected folder. Its first call
// lists the source.
func (l *Lister) SourceFolders(ctx context.Context) func(path string) bool {
	list := sync.OnceValue(func() folderSet { return l.listFolders(ctx, l.source, nil) })
	return func(path string) bool { return list().folders[path] }
}

// listFolders lists x's folders. It does not read the folders selected by skips, which may be nil.
func (l *Lister) listFolders(ctx context.Context, x *filetree.Tree, skips func(folder string) bool) folderSet {
	t := folderSet{folders: map[string]bool{}, occupied: map[string]bool{}, links: map[string]bool{}}
	add := func(f plan.File) bool {
		switch {
		case f.Err != nil:
			t.folderErrs = append(t.folderErrs, plan.FolderError{Folder: f.Path, Err: f.Err})
		case f.Version.Kind == content.Link:
			t.links[f.Path+"/"] = true
		default:
			for folder := range foldersOf(f.Path) { // a bucket lists only folders that have placeholder objects
				t.folders[folder] = true
				if !strings.HasSuffix(f.Path, "/") {
					t.occupied[folder] = true
				}
			}
		}
		return true
	}
	ls := l.newListing(x, "", add)
	ls.folders = true
	ls.skips = skips
	switch err := ls.list(ctx); {
	case err == nil:
		t.folders[""] = true
	case !l.policy.isEmptied(l, err):
		add(plan.File{Err: err})
	}
	return t
}
