package syncio

import (
	"context"
	"strings"
	"sync"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// folderSet has the selected folders of one side, with final slashes.
type folderSet struct {
	folders map[string]bool
	// occupied has those of the folders that have a file somewhere below them.
	occupied map[string]bool
	// links has the symbolic links, with final slashes too.
	links      map[string]bool
	folderErrs []plan.FolderError
}

// SourceFolders returns a function that reports whether the source has a selected folder. Its first call
// lists the source.
func (l *Lister) SourceFolders(ctx context.Context) func(path string) bool {
	list := sync.OnceValue(func() folderSet { return l.listFolders(ctx, l.source, nil) })
	return func(path string) bool { return list().folders[path] }
}

// listFolders lists the folders of a side. It does not read those that skips selects, which may be nil.
func (l *Lister) listFolders(ctx context.Context, x *filetree.Tree, skips func(folder string) bool) folderSet {
	t := folderSet{folders: map[string]bool{}, occupied: map[string]bool{}, links: map[string]bool{}}
	add := func(f plan.File) bool {
		switch {
		case f.Err != nil:
			t.folderErrs = append(t.folderErrs, plan.FolderError{Folder: f.Path, Err: f.Err})
		case f.Version.Kind == content.Link:
			t.links[f.Path+"/"] = true
		default:
			for folder := range foldersOf(f.Path) { // a bucket lists only the folders that have markers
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
