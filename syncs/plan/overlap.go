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

// This file decides which folders may be inside each other. A run leaves the inner folder out of the outer one.

// overlap reports whether one folder contains the other.
func overlap(a, b place.Place) bool { return a.Contains(b) || b.Contains(a) }

// pathWithin returns the path of inner below outer, with a final slash. It is "" if inner is elsewhere, or is outer.
func pathWithin(outer, inner place.Place) string {
	if !outer.Contains(inner) {
		return ""
	}
	return strings.TrimPrefix(inner.Path(), outer.Path())
}

// SharesDestination reports whether two normalized specs that delete could delete each other's files.
func (s *Spec) SharesDestination(o *Spec) bool {
	a := s.Template.LocatedDestination()
	b := o.Template.LocatedDestination()
	sameStore := a.Account.S3.Endpoint == b.Account.S3.Endpoint || s.destinationEndpoint() == o.destinationEndpoint()
	sameNamespace := namespace.Of(s.Name) == namespace.Of(o.Name)
	if moved, sameRemote := onServerOf(a, b); sameRemote && sameNamespace {
		a.Place = moved
		sameStore = true
	}
	apart := s.leavesTo(o, pathWithin(a.Place, b.Place)) || o.leavesTo(s, pathWithin(b.Place, a.Place))
	return sameStore && overlap(a.Place, b.Place) && !(apart && sameNamespace)
}

// leavesTo reports whether the sync cannot delete the files of an inner sync that writes to a subfolder of its
// destination. That holds if it excludes the subfolder, or if both syncs delete only their own files. The
// folder is "" if the destination of the other sync is not such a subfolder.
func (s *Spec) leavesTo(inner *Spec, folder string) bool {
	selection := s.Filter.Compile()
	excluded := selection.SkipsFolder(folder) && !s.DeleteExcluded
	return folder != "" && (excluded || (s.Delete == DeleteOwn && inner.Delete == DeleteOwn))
}

// destinationEndpoint returns the server of the destination, even if that is the default server.
func (s *Spec) destinationEndpoint() string {
	to := s.Template.Destination
	return cmp.Or(to.Account.S3.Endpoint, to.Scheme().ServerIn(s.Template.Site))
}

// NestedDestination returns the path of the destination within the source if that is allowed, and otherwise "".
// The files there are also files of the source, so they may be replaced only if the user has excluded them.
func (s *Spec) NestedDestination() string {
	folder := pathWithin(s.Template.Source.Place, s.Template.Destination.Place)
	if folder == "" || s.Delete != "" || !s.Template.OnOneServer() {
		return ""
	}
	mustExclude := s.IfExists == request.IfExistsOverwrite || s.listsPathIn(folder)
	if selection := s.Filter.Compile(); mustExclude && !selection.SkipsFolder(folder) {
		return ""
	}
	return folder
}

// NestedSource returns the path of the source within the destination if that is allowed, and otherwise "".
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

// listsPathIn reports whether the user has named a path in a folder that a run would leave out. That is a mistake, which
// the run would report only late, or not at all.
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

// Nested reports whether one of source and destination is inside the other, and that is allowed.
func (s *Spec) Nested() bool { return s.NestedDestination() != "" || s.NestedSource() != "" }

// MayEnter reports whether a path leads into a folder on some file system, which may ignore case, the form of
// accents, and dots or spaces at the end of a name. The folder ends in a slash.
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

// checkOverlap refuses a sync that would read its own copies or change its source.
func checkOverlap(s *Spec) *errcode.Error {
	t := &s.Template
	if !t.OnOneServer() || !overlap(t.Source.Place, t.Destination.Place) || s.Nested() {
		return nil
	}
	return errcode.Invalid(errcode.DestInvalid, "template.destination",
		"source and destination overlap; choose a destination outside the source, or skip it with --exclude and do not use --delete%s",
		request.TwoUsersNote(t))
}
