package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
)

// Below implements [backend.FileSystem].
func (o *Backend) Below(top backend.Location) backend.FileSystem {
	other := *o
	other.top = filepath.Clean(top.Name())
	other.folders = newFolders()
	other.folders.keep = keptFolders
	return &other
}

// keptFolders is how many idle folders a Backend created with Below keeps open. Such a Backend accesses its files in
// order, so it is likely to need the same folders again. Each open folder uses two file descriptors.
var keptFolders = int(min(32, disk.OpenFileLimit()/64))

// errLink is returned for a path that contains a symlink.
var errLink = &storage.Error{Op: "open", Name: "folder", Kind: storage.ErrInvalid, Err: backend.ErrNotFile}

// openBelow opens a folder at or below o.top. It opens the folder relative to its parent, which is usually already
// open.
func (o *Backend) openBelow(path string, create bool) (*folder, error) {
	if path == o.top {
		return o.openFromRoot(path, create)
	}
	if rest, err := filepath.Rel(o.top, path); err != nil || !filepath.IsLocal(rest) {
		return nil, backend.ErrOutside
	}
	parent, err := o.open(path, create)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	info, err := parent.Lstat(parent.base)
	if create && errors.Is(err, fs.ErrNotExist) {
		if err = o.makeSubfolder(parent, newFolderMode); err == nil {
			info, err = parent.Lstat(parent.base)
		}
	}
	if err != nil {
		return nil, err
	}
	if info.Mode().Type() == fs.ModeSymlink {
		return nil, errLink
	}
	root, err := parent.OpenRoot(parent.base + folderSuffix)
	if err != nil {
		return nil, err
	}
	child, err := newFolder(root)
	if err != nil {
		return nil, err
	}
	if !os.SameFile(info, child.info) {
		child.closeFiles()
		return nil, errLink
	}
	child.opened = parent.opened // inherit the time the parent's path was checked
	return child, nil
}
