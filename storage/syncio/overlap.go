package syncio

import (
	"cmp"
	"os"
	"path/filepath"

	"godwit/transfer/errcode"
)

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
				return errcode.Errorf(errcode.DestInvalid,
					"two folders of the sync overlap through a symbolic link or a mount: they are %s and %s", other, folder)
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
