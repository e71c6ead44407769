package syncio

import (
	"context"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// tree has the selected folders of one end, with final slashes.
type tree struct {
	folders map[string]bool
	// occupied has those of the folders that have a file somewhere below them.
	occupied map[string]bool
	// links has the symbolic links, with final slashes too.
	links      map[string]bool
	folderErrs []syncs.FolderError
}

// CopyFolders creates the folders of the source that the destination lacks, if the sync copies empty
// folders. With prune it first removes the empty folders that only the destination has. It is called
// when no more files are written, and returns the folders that have failed.
func (s *Syncer) CopyFolders(ctx context.Context, guard func(context.Context) error, prune bool) []syncs.FolderError {
	if !s.rules.EmptyDirs && !s.movesMarkers() {
		return nil
	}
	p := s.newPage(nil, Hooks{Guard: guard})
	ctx = p.fenced(ctx)
	if s.movesMarkers() {
		return p.copyMarkers(ctx)
	}
	want := s.listTree(ctx, s.source)
	if len(want.folders) == 0 && !prune { // a move has taken the source
		return want.folderErrs
	}
	have := s.listFolders(ctx, s.destination, func(folder string) bool { return !prune && !want.folders[folder] })
	folderErrs := want.folderErrs
	if prune && len(folderErrs) == 0 {
		for _, folder := range slices.Backward(slices.Sorted(maps.Keys(have.folders))) {
			if !want.folders[folder] && folder != "" && p.guard(ctx) == nil {
				p.removeIfEmpty(ctx, strings.TrimSuffix(folder, "/"))
			}
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(want.folders)) {
		if have.folders[folder] {
			continue
		}
		if err := p.createFolder(ctx, folder, have.links); err != nil {
			e := backend.AsError(err)
			folderErrs = append(folderErrs, syncs.FolderError{Folder: folder, AtDestination: true, Err: e})
			if StopsRun(e) || ctx.Err() != nil || len(folderErrs) >= syncs.MaxFolderErrors {
				break
			}
		}
	}
	return folderErrs
}

// SourceFolders returns a function that reports whether the source has a selected folder. Its first call
// lists the source.
func (s *Syncer) SourceFolders(ctx context.Context) func(path string) bool {
	list := sync.OnceValue(func() tree { return s.listTree(ctx, s.source) })
	return func(path string) bool { return list().folders[path] }
}

// listTree lists the folders of an end.
func (s *Syncer) listTree(ctx context.Context, x *end) tree { return s.listFolders(ctx, x, nil) }

// listFolders is like listTree, but does not read the folders that skips selects. It may be nil.
func (s *Syncer) listFolders(ctx context.Context, x *end, skips func(folder string) bool) tree {
	t := tree{folders: map[string]bool{}, occupied: map[string]bool{}, links: map[string]bool{}}
	add := func(f syncs.File) bool {
		switch {
		case f.Err != nil:
			t.folderErrs = append(t.folderErrs, syncs.FolderError{Folder: f.Path, Err: f.Err})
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
	l := s.newListing(x, "", add)
	l.folders = true
	l.skips = skips
	switch err := l.list(ctx); {
	case err == nil:
		t.folders[""] = true
	case !s.isEmptied(err):
		add(syncs.File{Err: err})
	}
	return t
}

// createFolder creates a folder at the destination, unless one of the links is in its path.
func (p *page) createFolder(ctx context.Context, folder string, links map[string]bool) error {
	x := p.destination
	name := strings.TrimSuffix(folder, "/")
	if folder != "" {
		if err := p.rules.CheckPath(name); err != nil {
			return err
		}
	}
	if x.hiddenPart(folder) != "" {
		return errcode.Errorf(errcode.PathDenied, "this folder of the destination belongs to godwit; exclude it")
	}
	inTheWay := errcode.Errorf(errcode.NameCollision, "the folder cannot be created, because a file or a link is in its way; remove that")
	if !p.rules.RemoveSource {
		inTheWay.Message += ", or use 'godwit sync --delete' (--delete=all if that sync did not write it)"
	}
	for above := range foldersOf(folder) {
		if links[above] {
			return inTheWay
		}
	}
	if folder != "" && x.hasFileAbove(ctx, folder) {
		return inTheWay
	}
	if err := p.guard(ctx); err != nil {
		return err
	}
	if err := x.prepareFolders(ctx, folder, p.source, folder, p.rules.Perms); err != nil {
		return err
	}
	if x.local != nil {
		store := x.local
		if folder == "" {
			store = x.wholeLocal
		}
		if err := store.CreateFolder(ctx, x.at(folder), fs.ModePerm); err != nil {
			return err
		}
		return store.SyncFolder(ctx, x.at(folder))
	}
	if creator, ok := x.backend.(backend.FolderCreator); ok {
		if err := creator.CreateFolders(ctx, x.at(folder)); err != nil {
			return err
		}
	}
	if _, err := x.isEmpty(ctx, x.at(folder)); err != nil {
		if StopsRun(backend.AsError(err)) {
			return err
		}
		return errcode.Errorf(errcode.Status, "the server refuses to create the folder; check the permissions")
	}
	return nil
}
