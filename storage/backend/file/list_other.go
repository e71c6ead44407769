//go:build !linux

package file

import (
	"errors"
	"io/fs"
	"os"
)

// openWithoutLinks is an optimization for Linux.
func openWithoutLinks(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// readLinkIn returns the text of a symbolic link in an open folder. It fails if another folder has taken its path.
func readLinkIn(dir *os.File, name string) (string, error) {
	root, err := os.OpenRoot(dir.Name())
	if err != nil {
		return "", err
	}
	defer root.Close()
	opened, _ := dir.Stat() // nil is the same as no other file
	if named, _ := root.Stat("."); !os.SameFile(opened, named) {
		return "", fs.ErrNotExist
	}
	return root.Readlink(name)
}
