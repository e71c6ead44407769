//go:build !linux

package file

import (
	"errors"
	"io/fs"
	"os"
)

// openWithoutLinks always fails. The optimization is available only on Linux.
func openWithoutLinks(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// readLinkIn returns the target of the symlink name in dir. It fails if another folder has replaced dir at its path.
func readLinkIn(dir *os.File, name string) (string, error) {
	root, err := os.OpenRoot(dir.Name())
	if err != nil {
		return "", err
	}
	defer root.Close()
	opened, _ := dir.Stat() // os.SameFile is false for nil
	if named, _ := root.Stat("."); !os.SameFile(opened, named) {
		return "", fs.ErrNotExist
	}
	return root.Readlink(name)
}
