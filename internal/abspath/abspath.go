// Package abspath resolves relative paths and symlinks to absolute paths.
package abspath

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Of is like [filepath.Abs], but resolves ".." after a symbolic link to the parent of the link's target, as the
// operating system does. Other symbolic links are not resolved.
func Of(path string) (string, error) {
	if filepath.IsAbs(path) {
		return Join("/", path), nil
	}
	current, err := os.Getwd()
	if err != nil {
		return "", err
	}
	return Join(current, path), nil
}

// Join resolves path relative to an absolute folder, or to the root if path is absolute; see [Of].
func Join(folder, path string) string {
	if filepath.IsAbs(path) {
		folder = "/"
	}
	for name := range strings.SplitSeq(path, "/") {
		if name == ".." {
			folder = followLink(folder)
		}
		folder = filepath.Join(folder, name)
	}
	return folder
}

// Resolve resolves the symbolic links in the part of an absolute path that exists.
func Resolve(path string) string {
	path = filepath.Clean(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(Resolve(parent), filepath.Base(path))
	}
	return path
}

// followLink returns the target of path if it is a symbolic link, and path itself otherwise.
func followLink(path string) string {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return path
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
