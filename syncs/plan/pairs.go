package plan

import (
	"iter"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Pairs merges two sorted listings and yields the source and destination versions of each path that matches the filter. Folders
// that cannot be listed are reported to onFolderError. hasFolder, if not nil, reports whether a source folder exists.
func (r *Rules) Pairs(source, destination iter.Seq[File], hasFolder func(string) bool, onFolderError func(FolderError)) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		broken := false
		var unread []FolderError // destination folders that matter only if the source has files in them
		errorAt := func(destination bool) func(string, *errcode.Error) {
			return func(folder string, err *errcode.Error) {
				broken = broken || folder == ""
				folderErr := FolderError{Folder: folder, AtDestination: destination, Err: err}
				if r.OneWay && destination && folder != "" {
					unread = append(unread, folderErr)
				} else {
					onFolderError(folderErr)
				}
			}
		}
		p := &planner{rules: r, hasFolder: hasFolder, index: &index{}}
		p.source = newListing(source, "", errorAt(false))
		defer p.source.stop()
		p.destination = newListing(destination, "", errorAt(true))
		defer p.destination.stop()
		for !broken {
			path, more := p.nextPath()
			if !more {
				return
			}
			p.at.After = path
			if source, destination, found := p.takeFolders(path); found {
				if e, differs := p.pairFolders(path, source, destination); differs && !yield(e) {
					return
				}
				continue
			}
			s, sourceKnown := p.source.take(path)
			d, destinationKnown := p.destination.take(path)
			belowLink := p.hiddenByLink(path, s, false) // a path below a skipped symlink may still exist at the source
			if r.IsGone(path, s) && d.IsRegular() {
				s = nil
			}
			onlyAtDestination := s == nil && d != nil
			switch {
			case !sourceKnown, belowLink && onlyAtDestination, !r.Filter.SelectsPath(path) && !r.hidesFolder(path, s):
			case !destinationKnown && s != nil:
				for _, folderErr := range unread {
					if strings.HasPrefix(path, folderErr.Folder) {
						onFolderError(folderErr)
					}
				}
				unread = slices.DeleteFunc(unread, func(e FolderError) bool { return e.Folder <= path })
			case !destinationKnown, r.OneWay && onlyAtDestination:
			case s == nil && d == nil && p.isRequestedFolder(path):
			case s != nil && IsMarker(r.SourceScheme, path, s.Size):
			case !yield(Entry{Path: path, Source: s, Destination: d}):
				return
			}
		}
	}
}

// pairFolders returns the entry for an empty folder that only one side has. A bucket need not have the folders of its copy.
func (p *planner) pairFolders(path string, source, destination folder) (e Entry, differs bool) {
	v := &content.Version{Kind: content.Special}
	if source.exists {
		return Entry{Path: path, Source: v}, source.empty && destination.missing
	}
	ignored := p.rules.OneWay || p.rules.SourceScheme.HasBuckets() || p.hiddenByLink(path, nil, false)
	return Entry{Path: path, Destination: v}, source.missing && destination.empty && !ignored
}

// ComparisonResult is the result of comparing a path in the source and destination.
type ComparisonResult int

// ComparisonResult values.
const (
	// Undecided indicates that the content or checksums must be compared.
	Undecided ComparisonResult = iota
	Equal
	// EqualByTime indicates a match based only on size and modification time.
	EqualByTime
	Different
	OnlyAtSource
	OnlyAtDestination
	// NotCompared indicates a symlink or special file that was skipped.
	NotCompared
	// NotSelected indicates a file that is excluded by a size or age filter.
	NotSelected
)

// Judge compares two versions without reading their content. Either may be nil.
func (r *Rules) Judge(s, d *content.Version) (ComparisonResult, *errcode.Error) {
	switch {
	case s == nil && d == nil:
		return Undecided, errcode.Errorf(errcode.SourceMissing, "file not found in source or destination")
	case s == nil && !r.Filter.SelectsVersion(d, r.Started):
		return NotSelected, nil
	case s == nil:
		return OnlyAtDestination, nil
	case r.losesData(s):
		return Undecided, r.errUncopiedLink()
	case r.isBrokenLink(s) && (!r.DefaultLinks || d.IsRegular()):
		return Undecided, errcode.Errorf(errcode.ListFailed, "symlink is broken, points outside the source or forms a loop")
	case r.skips(s):
		return NotCompared, nil
	case !r.Filter.SelectsVersion(s, r.Started):
		return NotSelected, nil
	case d == nil:
		return OnlyAtSource, nil
	case s.Kind == content.Link && d.Kind == content.Link && (s.ETag == "" || d.ETag == ""):
		return Undecided, errcode.Errorf(errcode.ListFailed, "server does not report the symlink target")
	case !mayBeEqual(s, d):
		return Different, nil
	case s.Kind == content.Link:
		return Equal, nil
	}
	return Undecided, nil
}

// CheckListed returns an error if a request for a listed path could resolve to a different file than the one that was
// listed.
func CheckListed(scheme place.Scheme, path string) *errcode.Error {
	if strings.Contains(path, "\x00") {
		return errcode.Errorf(errcode.PathInvalid, "path contains a NUL byte")
	}
	return checkPathFor(scheme, path)
}

// NormalizeFilter validates and sorts a spec's filter. It is for specs that are not persisted.
func (s *Spec) NormalizeFilter() *errcode.Error { return normalizeLists(s) }
