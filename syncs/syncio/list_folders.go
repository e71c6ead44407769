package syncio

import (
	"context"
	"strings"
	"sync"

	"godwit/syncs/filetree"
	"godwit/syncs/filter"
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

// SourceFolders returns a function that reports whether the source has a folder that is selected, or that the file list
// names without a trailing slash. Its first call lists the source.
func (l *Lister) SourceFolders(ctx context.Context) func(path string) bool {
	list := sync.OnceValue(func() folderSet {
		ls := l.newListing(l.source, "", nil)
		selection := ls.filter
		ls.filter = &filter.Selection{}
		ls.skips = func(folder string) bool {
			listed := selection.Lists(strings.TrimSuffix(folder, "/"))
			if l.source.Scheme.HasBuckets() { // a key at any depth may be the only sign of the folder
				listed = selection.ListsFolderOf(folder, "")
			}
			return !listed && selection.SkipsFolder(folder)
		}
		return l.collectFolders(ctx, ls)
	})
	return func(path string) bool { return list().folders[path] }
}

// listFolders lists x's folders. It does not read the folders selected by skips, which may be nil.
func (l *Lister) listFolders(ctx context.Context, x *filetree.Tree, skips func(folder string) bool) folderSet {
	ls := l.newListing(x, "", nil)
	ls.skips = skips
	return l.collectFolders(ctx, ls)
}

// collectFolders runs a listing and returns its folders.
func (l *Lister) collectFolders(ctx context.Context, ls *listing) folderSet {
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
	ls.yield = add
	ls.folders = true
	switch err := ls.list(ctx); {
	case err == nil:
		t.folders[""] = true
	case !l.policy.isEmptied(l, err):
		add(plan.File{Err: err})
	}
	return t
}
