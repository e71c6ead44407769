package file

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path/filepath"

	"godwit/storage"
)

// readDirBatch is how many names are read from a folder at a time.
const readDirBatch = 1024

// ReadDir calls visit for each entry of a folder, in any order, and returns the first error from
// visit. The argument below is the folder's path relative to the absolute path top, and cannot lead
// out of top. Links among the entries are not followed; target is their text.
func (o *Objects) ReadDir(ctx context.Context, top, below string, visit func(info fs.FileInfo, target string) error) error {
	const op = "list"
	name := filepath.Join(top, below)
	if o.isExcluded(name) {
		return o.fail(op, name, storage.ErrOutside)
	}
	outer, err := o.openPath(filepath.Clean(top), false)
	if err != nil {
		return o.fail(op, name, err)
	}
	defer outer.Close()
	root, err := outer.OpenRoot(filepath.Clean(below) + folderSuffix)
	if err != nil {
		return o.fail(op, name, err)
	}
	f, err := newFolder(root)
	if err != nil {
		return o.fail(op, name, err)
	}
	defer f.closeFiles()
	for ctx.Err() == nil {
		names, err := f.handle.Readdirnames(readDirBatch)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return o.fail(op, name, err)
		}
		for _, entry := range names {
			info, err := f.Lstat(entry)
			if errors.Is(err, fs.ErrNotExist) {
				continue // removed meanwhile
			} else if err != nil {
				return o.fail(op, name, err)
			}
			var target string
			if info.Mode().Type() == fs.ModeSymlink {
				target, _ = f.Readlink(entry) // a link is listed without its text too
			}
			if err := visit(info, target); err != nil {
				return err
			}
		}
	}
	return o.fail(op, name, ctx.Err())
}
