package plan

import (
	"slices"
	"strings"
)

// This file decides about empty folders. They are created and removed after all files, which takes another listing of
// both sides. The planner therefore notes whether there is anything to do, so that an unchanged sync lists only once.

// selectsAll reports whether the filter selects every file.
func (s *Spec) selectsAll() bool {
	filter := s.Filter
	if slices.Equal(filter.Include, []string{"**"}) {
		filter.Include = nil
	}
	return !filter.Restricts() && s.ListedPaths() == 0
}

// copiesEmptyDirs reports whether the sync copies empty folders. By default it does not if it selects files, or if a
// recipient could mistake an empty folder for a delivery, unless the sync removes those folders from the source.
func (s *Spec) copiesEmptyDirs() bool {
	if s.EmptyDirs != nil {
		return *s.EmptyDirs
	}
	awaited := s.mayHaveRecipient() || s.DoneFile != ""
	delivers := awaited && !s.RemoveSourceDirs
	return s.selectsAll() && !delivers && !s.Template.Destination.Scheme().HasBuckets()
}

// CopiesFolders reports whether a run has to compare the folders of both sides after copying the files.
func (s *Spec) CopiesFolders(found *Findings) bool {
	return found.FoldersDiffer || s.RemoveSourceDirs || (s.EmptyDirs != nil && *s.EmptyDirs)
}

// IsFolder reports whether e records an empty folder that the sync copied, not a file. That allows --delete to
// remove the folder later.
func (e *Entry) IsFolder() bool {
	return e.Outcome == Ignored && e.Synced == nil && strings.HasSuffix(e.Path, "/")
}

// folder is the state of a folder in one listing.
type folder struct{ exists, missing, empty bool }

// takeFolders consumes the folder at path in both listings. found is false if path is not a folder in either.
func (p *planner) takeFolders(path string) (source, destination folder, found bool) {
	isNext := func(l *listing) bool { return l.head != nil && l.head.Folder && l.head.Path == path }
	take := func(l *listing) folder {
		v, known := l.take(path)
		hasEntry := l.head != nil && strings.HasPrefix(l.head.Path, path)
		if hasEntry && l == p.source { // a pipe or a skipped symlink does not create its folder
			hasEntry = l.head.Folder || !p.rules.skips(&l.head.Version)
		}
		return folder{exists: v != nil, missing: v == nil && known, empty: v != nil && !hasEntry}
	}
	if !isNext(p.source) && !isNext(p.destination) {
		return source, destination, false
	}
	return take(p.source), take(p.destination), true
}

// planFolder notes whether a folder must be created or removed. copied is set if an earlier run copied it while it was
// empty.
func (p *planner) planFolder(path string, source, destination folder, copied bool) {
	deletes := p.rules.Delete != ""
	// Deleting the last file of a folder also removes the folder.
	mayBeEmptied := deletes && !destination.empty
	mayBeAbsent := !destination.exists || mayBeEmptied
	lacks := source.empty && mayBeAbsent
	deletesOwn := deletes && copied
	deletable := p.rules.Delete == DeleteAll || deletesOwn
	outdated := source.missing && destination.empty && deletable
	if lacks || outdated {
		p.at.Findings.FoldersDiffer = true
	}
	if source.empty || (copied && !source.exists && destination.empty) {
		p.add(Entry{Path: path})
	}
}
