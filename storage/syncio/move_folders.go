package syncio

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file handles the folders of a move.

// openArchive sets the archive folder, if there is one, and hides it from the listings of the source.
func (s *Syncer) openArchive(backends *backend.Resolver) (err error) {
	if s.spec.ArchiveDir == "" {
		return nil
	}
	at := s.source.folder
	at.Place = place.Of(s.spec.ArchiveDir)
	if s.archive, err = newEnd(backends, at, false); err != nil {
		return err
	}
	folder := s.archiveInSource()
	if folder == "" {
		return s.checkLocalFolders(s.archive)
	}
	hidden := s.source.hidden
	s.source.hidden = func(path string) bool { return strings.HasPrefix(path, folder) || (hidden != nil && hidden(path)) }
	return checkApart(s.destination, s.archive)
}

// archiveInSource returns the path of the archive folder within the source, or "" if it is elsewhere.
func (s *Syncer) archiveInSource() string {
	folder, inside := strings.CutPrefix(s.archive.folder.Path(), s.source.folder.Path())
	if s.source.local != nil {
		folder, inside = strings.CutPrefix(s.archive.realPath+"/", s.source.realPath+"/")
	}
	if !inside {
		return ""
	}
	return folder
}

// CheckApart fails if the source is also its destination or its archive folder, under another
// name. It writes and removes a small file, unless [New] could tell.
func (s *Syncer) CheckApart(ctx context.Context, guard func(context.Context) error) error {
	ctx = s.newPage(nil, Hooks{Guard: guard}).fenced(ctx)
	if err := s.checkServerLinks(ctx); err != nil {
		return err
	}
	for _, x := range []*end{s.destination, s.archive} {
		if x == nil || (x.local != nil && s.source.local != nil) || (x == s.archive && s.archiveInSource() != "") {
			continue
		}
		if x.clonesFolders { // the marker would create the folder with the default mode
			if err := x.cloneFolders(ctx, "", s.source); err != nil {
				return err
			}
		}
		other := s.targetIn(x, "")
		if x == s.destination {
			other.Header = placement(s.header)
		}
		check := filemove.CheckApart
		if x == s.archive {
			check = filemove.CheckArchive
		}
		if x == s.destination && s.spec.Nested() {
			check = filemove.CheckSubfolder
		}
		if err := check(ctx, s.source.entry(""), other); err != nil {
			return err
		}
	}
	return nil
}

// isEmptied reports whether the error of listing the source only means that a move has nothing to do.
func (s *Syncer) isEmptied(err *errcode.Error) bool {
	if s.rules.RemoveSourceDirs {
		return s.Emptied && err.Code == errcode.SourceMissing
	}
	return s.rules.RemoveSource && errors.Is(err, backend.ErrNoKeys)
}

// RemoveSourceFolders removes the empty folders of the source, if the sync does that. With a filter those
// are only the folders of the removed files, and not the source itself. A folder that stays does no harm,
// so errors are ignored. If the server may hide files that the move selects, it reports mayHide.
func (s *Syncer) RemoveSourceFolders(ctx context.Context, guard func(context.Context) error, removed iter.Seq[string]) (mayHide bool) {
	x := s.source
	if !s.rules.RemoveSourceDirs {
		return false
	}
	p := s.newPage(nil, Hooks{Guard: guard})
	ctx = p.fenced(ctx)
	folders := map[string]bool{}
	if s.rules.Filter.Restricts() {
		for path := range removed {
			for folder := range foldersOf(path) {
				folders[folder] = true
			}
		}
		delete(folders, "")
	} else {
		folders = s.listTree(ctx, x).folders
	}
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(folders))) {
		if cmp.Or(ctx.Err(), p.guard(ctx)) != nil {
			break
		}
		if x.removeEmpty(ctx, folder) && s.rules.Filter.SelectsDotFiles(folder) {
			return true // the same holds for all other folders
		}
	}
	return false
}
