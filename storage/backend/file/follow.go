package file

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// follow returns the target of the symbolic link at top/below/name. It returns nil if the link is
// broken, leads out of top, or forms a loop by leading to a folder that is already on the path.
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

// resolve resolves the links in the folder path top/below, and returns the result relative to top.
// If the result cannot be determined, it returns below unchanged.
func resolve(top, below string) string {
	root, err := filepath.EvalSymlinks(top)
	target, err2 := filepath.EvalSymlinks(filepath.Join(top, below))
	if rest, err3 := filepath.Rel(root, target); err == nil && err2 == nil && err3 == nil {
		return rest
	}
	return below
}
