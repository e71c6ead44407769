package plan

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file decides whether the source, destination and backup folders may be nested. If so, the inner folder is skipped.

// overlap reports whether one folder contains the other.
func overlap(a, b place.Place) bool { return a.Contains(b) || b.Contains(a) }

// pathWithin returns the path of inner relative to outer, with a trailing slash, or "" if it is not a subfolder.
func pathWithin(outer, inner place.Place) string {
	if !outer.Contains(inner) {
		return ""
	}
	return strings.TrimPrefix(inner.Path(), outer.Path())
}

// SharesDestination reports whether two normalized specs could delete each other's files.
func (s *Spec) SharesDestination(o *Spec) bool {
	a := s.Template.LocatedDestination()
	b := o.Template.LocatedDestination()
	sameStore := a.Account.S3.Endpoint == b.Account.S3.Endpoint || s.destinationEndpoint() == o.destinationEndpoint()
	sameNamespace := namespace.Of(s.Name) == namespace.Of(o.Name)
	if moved, sameRemote := onServerOf(a, b); sameRemote && sameNamespace {
		a.Place = moved
		sameStore = true
	}
	apart := s.sparesSubfolder(o, pathWithin(a.Place, b.Place)) || o.sparesSubfolder(s, pathWithin(b.Place, a.Place))
	overlaps := sameStore && overlap(a.Place, b.Place)
	spared := apart && sameNamespace
	return overlaps && !spared
}

// sparesSubfolder reports whether s is guaranteed not to delete the files that another sync, inner, writes to a
// subfolder of its destination.
func (s *Spec) sparesSubfolder(inner *Spec, folder string) bool {
	selection := s.Filter.Compile()
	excluded := selection.SkipsFolder(folder) && !s.DeleteExcluded
	bothDeleteOwn := s.Delete == DeleteOwn && inner.Delete == DeleteOwn
	spares := excluded || bothDeleteOwn
	return folder != "" && spares
}

func (s *Spec) destinationEndpoint() string {
	to := s.Template.Destination
	return cmp.Or(to.Account.S3.Endpoint, to.Scheme().ServerIn(s.Template.Site))
}

// NestedDestination returns the destination's path within the source, or "" if it is outside the source or nesting is unsafe.
func (s *Spec) NestedDestination() string {
	folder := pathWithin(s.Template.Source.Place, s.Template.Destination.Place)
	if folder == "" || s.Delete != "" || !s.Template.OnOneServer() {
		return ""
	}
	// The destination is inside the source, so overwriting a file there would modify the source. Allow that only if the
	// user excluded the folder.
	mustExclude := s.IfExists == request.IfExistsOverwrite || s.listsPathIn(folder)
	if selection := s.Filter.Compile(); mustExclude && !selection.SkipsFolder(folder) {
		return ""
	}
	return folder
}

// NestedSource returns the source's path within the destination, or "" if it is outside the destination or nesting is unsafe.
func (s *Spec) NestedSource() string {
	if s.Delete != "" || s.Links.Follows() || !s.Template.OnOneServer() {
		return ""
	}
	folder := pathWithin(s.Template.Destination.Place, s.Template.Source.Place)
	if s.listsPathIn(folder) {
		return ""
	}
	return folder
}

// listsPathIn reports whether the --files-from list includes a path inside folder.
func (s *Spec) listsPathIn(folder string) bool {
	return slices.ContainsFunc(s.Filter.Files, func(path string) bool { return MayEnter(path, folder) })
}

// NestedBackups returns the path of the backup folder within the destination, or "".
func (s *Spec) NestedBackups() string {
	if s.BackupDir == "" {
		return ""
	}
	return pathWithin(s.Template.Destination.Place, place.Of(s.BackupDir))
}

// Nested reports whether one of the source and destination folders is inside the other in a way that is safe to sync.
func (s *Spec) Nested() bool { return s.NestedDestination() != "" || s.NestedSource() != "" }

// MayEnter reports whether path could resolve into folder on a file system that ignores case, Unicode
// normalization, or trailing dots and spaces. folder must end in a slash.
func MayEnter(path, folder string) bool {
	plain := func(name string) string { return norm.NFC.String(strings.TrimRight(name, ". ")) }
	for want := range strings.SplitSeq(strings.TrimSuffix(folder, "/"), "/") {
		name, rest, isFolder := strings.Cut(path, "/")
		if !isFolder || !strings.EqualFold(plain(name), plain(want)) {
			return false
		}
		path = rest
	}
	return true
}

// checkOverlap rejects a sync that would read its own copies or modify its source.
func checkOverlap(s *Spec) *errcode.Error {
	t := &s.Template
	if !t.OnOneServer() || !overlap(t.Source.Place, t.Destination.Place) || s.Nested() {
		return nil
	}
	return errcode.Invalid(errcode.DestInvalid, "template.destination",
		"source and destination overlap; choose a destination outside the source, or skip it with --exclude and do not use --delete%s",
		request.TwoUsersNote(t))
}
