package dir

import (
	"errors"
	"io/fs"
)

// renames lists functions that rename a file, and fail with fs.ErrExist if the new name exists. The
// first function that the file system supports is used.
var renames = []func(f *folder, from, to string) error{renameNew, linkNew, renameChecked}

// linkNew may leave both names after a crash.
func linkNew(f *folder, from, to string) error {
	if err := f.Link(from, to); err != nil {
		return err
	}
	return f.Remove(from)
}

// renameChecked is for file systems without links, such as exFAT. It replaces a file that another
// program creates at the same moment.
func renameChecked(f *folder, from, to string) error {
	_, err := f.Lstat(to)
	if err == nil {
		return fs.ErrExist
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return f.Rename(from, to)
}
