package file

import (
	"errors"
	"io/fs"
)

// renames lists functions that rename a file, and fail with fs.ErrExist if the new name exists. The
// first function that the file system supports is used.
var renames = []func(f *folder, from, to string) error{renameNew, linkNew, renameChecked}

// linkNew renames a file by creating a hard link and removing the old name. A crash may leave both
// names.
func linkNew(f *folder, from, to string) error {
	if err := f.Link(from, to); err != nil {
		return err
	}
	return f.Remove(from)
}

// renameChecked renames a file after checking that the new name is free. It is for file systems
// without links, such as exFAT. A file that another program creates at the same moment may be
// replaced.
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
