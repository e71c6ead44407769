package file

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// follow returns the target of the link name in the folder below top. It returns nil if the link is
// broken, leads out of top, or leads to a folder that the path has passed through, which is a loop.
func follow(top, below, name string) fs.FileInfo {
	root, err := filepath.EvalSymlinks(top)
	if err != nil {
		return nil
	}
	target, err := filepath.EvalSymlinks(filepath.Join(top, below, name))
	if rest, relErr := filepath.Rel(root, target); err != nil || relErr != nil || !filepath.IsLocal(rest) {
		return nil
	}
	for at := filepath.Clean(below); at != "."; at = filepath.Dir(at) {
		if passed, err := filepath.EvalSymlinks(filepath.Join(top, at)); err != nil || strings.HasPrefix(passed+"/", target+"/") {
			return nil
		}
	}
	info, err := os.Lstat(target)
	if err != nil || target == root {
		return nil
	}
	return info
}

// resolve returns the path of a folder relative to top, with links resolved. It returns the
// argument below if that path is unknown.
func resolve(top, below string) string {
	root, err := filepath.EvalSymlinks(top)
	target, err2 := filepath.EvalSymlinks(filepath.Join(top, below))
	if rest, err3 := filepath.Rel(root, target); err == nil && err2 == nil && err3 == nil {
		return rest
	}
	return below
}
