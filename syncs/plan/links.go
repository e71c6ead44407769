package plan

import (
	"path"
	"path/filepath"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file decides what happens to the symbolic links in a source.

// LinkMode selects how a sync handles symbolic links.
type LinkMode string

// LinkMode values. See [Spec.linkMode] for the zero value.
const (
	// LinksSkip skips all symlinks, including those in renamed folders, without a warning.
	LinksSkip LinkMode = "SKIP"
	// LinksKeep creates the same link at the destination.
	LinksKeep LinkMode = "KEEP"
	// LinksFollow copies link targets. The listing must report targets instead of links.
	LinksFollow LinkMode = "FOLLOW"
	// LinksFollowAll is like LinksFollow but also copies targets outside the source.
	LinksFollowAll LinkMode = "FOLLOW_ALL"
)

// Follows reports whether the sync copies link targets.
func (m LinkMode) Follows() bool { return m == LinksFollow || m == LinksFollowAll }

// linkMode returns the user's mode, or else the default: links are kept between local folders, and followed elsewhere.
// A move cannot follow links, because it would remove their targets. Its mode stays "", and it can only rename them.
func (s *Spec) linkMode() LinkMode {
	source := s.Template.Source.Scheme()
	switch {
	case s.Links != "":
		return s.Links
	case source.IsLocal() && s.Template.Destination.Scheme().IsLocal():
		return LinksKeep
	case ShowsLinks(source) && !s.RemoveSource:
		return LinksFollow
	}
	return ""
}

func (r *Rules) skips(v *content.Version) bool {
	if v.Kind == content.Link {
		return r.Links != LinksKeep
	}
	return v.Kind == content.Special
}

func (r *Rules) isSkippedLink(v *content.Version) bool { return v.Kind == content.Link && r.skips(v) }

// MayHideFolder reports whether v is a skipped symlink whose name does not match the filter, but which could point to a
// folder with matching files, as with --include '*.csv'. If so, the caller should check whether it points to a folder.
func (r *Rules) MayHideFolder(path string, v *content.Version) bool {
	expectsFiles := !r.RemoveSource && r.losesData(v)
	if r.DefaultLinks && !expectsFiles { // no file is expected to be copied through the symlink
		return false
	}
	return r.isSkippedLink(v) && !r.Filter.SelectsPath(path) && !r.Filter.SkipsFolder(path+"/")
}

// Placeholder ETags of symlinks that are not followed. LinkToData is for a target that is not known to be missing or
// part of a loop, and LinkToFolder for one that is known to be a folder.
const (
	LinkToData   = "//"
	LinkToFolder = "/"
)

// hidesFolder reports whether v is a skipped symlink to a folder that may contain matching files.
func (r *Rules) hidesFolder(path string, v *content.Version) bool {
	return v != nil && v.ETag == LinkToFolder && r.MayHideFolder(path, v)
}

// isBrokenLink reports whether v is a symlink that should be followed but cannot be.
func (r *Rules) isBrokenLink(v *content.Version) bool {
	return v.Kind == content.Link && r.Links.Follows()
}

func errBrokenLink() *errcode.Error {
	return errcode.Errorf(errcode.ListFailed, "symlink is broken, points outside the source or forms a loop (existing copy kept); fix, remove or exclude the symlink")
}

// losesData reports whether the default mode cannot copy a symlink that leads to data. A move that renames does not
// examine the targets.
func (r *Rules) losesData(v *content.Version) bool {
	leadsToData := v.ETag == LinkToData || v.ETag == LinkToFolder || r.Renames
	return r.DefaultLinks && r.isSkippedLink(v) && leadsToData
}

// Skip finishes an entry that is not copied because of its kind. Unless the user chose a mode, a symlink that leads to
// data fails instead.
func (r *Rules) Skip(e *Entry) {
	if r.losesData(e.Source) {
		e.Fail(r.errUncopiedLink())
	} else {
		e.setLastingOutcome(Skipped)
		e.Action = NoAction
	}
}

func (r *Rules) errUncopiedLink() *errcode.Error {
	if r.RemoveSource {
		return errcode.Errorf(errcode.PathInvalid, "symlink cannot be moved to this destination; "+
			"copy its target with 'godwit cp', or leave it with --links skip")
	}
	return errcode.Errorf(errcode.PathInvalid, "%s", OutsideLink)
}

// OutsideLink is the error message for a symlink that is not followed by default.
const OutsideLink = "symlink leads outside the source or to something inaccessible; " +
	"copy its target with --links follow-all, or leave it out with --links skip"

// pointsInside reports whether the text of the symlink at name is a path within the source.
func pointsInside(name string, link *content.Version) bool {
	return link.ETag != "" && !path.IsAbs(link.ETag) && filepath.IsLocal(path.Join(path.Dir(name), link.ETag))
}

// IsGone reports whether v, which may be nil, is a symlink that is followed by default and whose target was removed
// from the source. Its copy is then treated like that of any removed file. A missing target outside the source proves
// nothing, because its disk may not be mounted.
func (r *Rules) IsGone(name string, v *content.Version) bool {
	return v != nil && r.DefaultLinks && r.isBrokenLink(v) && pointsInside(name, v)
}

// mayHideFiles reports whether v, which may be nil, is a symlink below which the source may still have files. That
// includes a folder that was moved to another disk and replaced with a link: only --links keep replaces its copies.
func (r *Rules) mayHideFiles(name string, v *content.Version) bool {
	if v == nil || v.Kind != content.Link || r.IsGone(name, v) {
		return false
	}
	return r.skips(v) || !r.Filter.SelectsPath(name) || (r.DefaultLinks && !pointsInside(name, v))
}
