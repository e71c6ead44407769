package syncio

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/storage/filemove"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// CheckOverlap is called with each page of a sync that keeps its source, before the page is executed. It fails
// if the folders are on one file server and overlap under other names. It may write and remove a small file.
func (s *Syncer) CheckOverlap(ctx context.Context, guard func(context.Context) error, entries []syncs.Entry) error {
	acts := func(e syncs.Entry) bool { return e.Action != syncs.NoAction }
	if s.probed || !s.source.sharesServer(s.destination) || !slices.ContainsFunc(entries, acts) {
		return nil
	}
	mayDestroy := func(e syncs.Entry) bool { return acts(e) && e.Destination != nil }
	if !slices.ContainsFunc(entries, mayDestroy) {
		return s.checkServerLinks(s.newPage(nil, Hooks{Guard: guard}).fenced(ctx))
	}
	err := s.CheckApart(ctx, guard)
	if errcode.Has(err, errcode.NotRemoved) { // a server may refuse the marker and accept the files
		err = nil
	}
	s.probed = err == nil
	return err
}

// sharesServer reports whether two ends are on one file server.
func (x *end) sharesServer(other *end) bool {
	return x.scheme.ServesFiles() && other.scheme.ServesFiles() && x.folder.Host() == other.folder.Host()
}

// checkServerLinks refuses a destination or a backup folder that overlaps the source through a symbolic link
// on their server.
func (s *Syncer) checkServerLinks(ctx context.Context) error {
	if s.resolved || !s.source.sharesServer(s.destination) {
		return nil
	}
	from, err := filemove.RealPath(ctx, s.source.entry(""))
	if err != nil {
		return err
	}
	for _, x := range slices.Compact([]*end{s.destination, s.backup}) {
		if x == nil || from == "" {
			continue
		}
		if err := s.checkServerLink(ctx, from, x); err != nil {
			return err
		}
	}
	s.resolved = true
	return nil
}

// checkServerLink compares an end with the real path of the source. A marker confirms an overlap, because
// two accounts may have different root folders.
func (s *Syncer) checkServerLink(ctx context.Context, from string, x *end) error {
	to, err := filemove.RealPath(ctx, x.entry(""))
	if to == "" {
		return err
	}
	inSource, isInner := strings.CutPrefix(to, from)
	inOther, isOuter := strings.CutPrefix(from, to)
	switch {
	case x == s.destination && from != to && (inSource == s.spec.NestedDestination() || inOther == s.spec.NestedSource()):
		return nil
	case isInner:
		err = filemove.CheckSubfolder(ctx, s.source.entry(inSource), s.targetIn(x, ""))
	case isOuter:
		err = filemove.CheckSubfolder(ctx, s.source.entry(""), s.targetIn(x, inOther))
	}
	if errcode.Has(err, errcode.DestInvalid) || errcode.Has(err, errcode.NotRemoved) {
		return errOverlap(from, to)
	}
	return err
}

func errOverlap(a, b string) error {
	return errcode.Errorf(errcode.DestInvalid, "two folders of the sync overlap through a symbolic link or a mount: they are %s and %s", a, b)
}

// checkLocalFolders calls checkApart for the source, the destination and another end, which may be nil.
func (s *Syncer) checkLocalFolders(other *end) error {
	if s.destination.hasSubfolder(s.source, s.spec.NestedSource()) {
		return checkApart(s.destination, other)
	}
	if s.source.hasSubfolder(s.destination, s.spec.NestedDestination()) {
		return checkApart(s.source, other)
	}
	return checkApart(s.source, s.destination, other)
}

// hasSubfolder reports whether inner is at a path below x, and no link or mount makes it another folder.
func (x *end) hasSubfolder(inner *end, path string) bool {
	return path != "" && inner.realPath+"/" == x.realPath+"/"+path && !contains(inner.realPath, x.realPath)
}

// checkApart refuses local folders that overlap through a symbolic link, a bind mount or a file system
// that ignores case, which their URLs do not reveal. With such folders a sync would replace or delete
// files of its own source.
func checkApart(ends ...*end) error {
	var folders []string
	for _, x := range ends {
		if x == nil || x.local == nil {
			continue
		}
		folder := cmp.Or(x.realPath, "/")
		for _, other := range folders {
			if contains(folder, other) || contains(other, folder) {
				return errOverlap(other, folder)
			}
		}
		folders = append(folders, folder)
	}
	return nil
}

// contains reports whether the folder inner is outer, or is below it. Both paths have no links.
func contains(outer, inner string) bool {
	outerInfo, _ := os.Stat(outer) // nil for a folder that does not exist yet
	for at := inner; ; at = filepath.Dir(at) {
		if info, err := os.Stat(at); at == outer || (err == nil && os.SameFile(info, outerInfo)) {
			return true
		}
		if at == filepath.Dir(at) {
			return false
		}
	}
}

// realPath resolves the links in the part of an absolute path that exists.
func realPath(path string) string {
	path = filepath.Clean(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}
	return path
}
