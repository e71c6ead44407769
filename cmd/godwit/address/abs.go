package address

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Abs is like [filepath.Abs], but ".." after a symbolic link is the parent of the link's target, as for the
// operating system. Other links stay in the path.
func Abs(path string) (string, error) {
	if filepath.IsAbs(path) {
		return join("/", path), nil
	}
	current, err := os.Getwd()
	if err != nil {
		return "", err
	}
	return join(current, path), nil
}

// join follows a path from an absolute folder, or from the root if the path is absolute; see [Abs].
func join(folder, path string) string {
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

// followLink returns the target of a symbolic link, and any other path as it is.
func followLink(path string) string {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return path
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
