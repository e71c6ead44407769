package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
)

// Below implements [backend.FileSystem].
func (o *Backend) Below(top backend.Location) backend.FileSystem {
	other := *o
	other.top = filepath.Clean(top.Name())
	other.folders = newFolders()
	other.folders.keep = keptFolders
	return &other
}

// keptFolders is how many idle folders stay open in a store returned by Below. The files of such a
// store are accessed in order.
const keptFolders = 32

// errLink is the cause for a path through a link.
var errLink = &storage.Error{Op: "open", Name: "folder", Kind: storage.ErrInvalid, Err: backend.ErrNotFile}

// openBelow opens a folder below o.top, name by name.
func (o *Backend) openBelow(path string, create bool) (*os.Root, error) {
	rest, err := filepath.Rel(o.top, path)
	if err != nil || !filepath.IsLocal(rest) {
		return nil, backend.ErrOutside
	}
	root, err := o.openFollowing(o.top, create)
	at := o.top
	for name := range strings.SplitSeq(rest, string(filepath.Separator)) {
		if err != nil || name == "." {
			break
		}
		parent := root
		root, err = o.openChild(parent, at, name, create)
		_ = parent.Close()
		at = filepath.Join(at, name)
	}
	return root, err
}

// openChild opens a folder in parent, unless the name is a link. The argument at is the path of
// parent.
func (o *Backend) openChild(parent *os.Root, at, name string, create bool) (*os.Root, error) {
	info, err := parent.Lstat(name)
	if create && errors.Is(err, fs.ErrNotExist) {
		if err = o.makeFolder(parent, name); err == nil || errors.Is(err, fs.ErrExist) {
			err = o.syncs.Sync(at)
		}
		if err == nil {
			info, err = parent.Lstat(name)
		}
	}
	if err != nil {
		return nil, err
	}
	if info.Mode().Type() == fs.ModeSymlink {
		return nil, errLink
	}
	child, err := parent.OpenRoot(name + folderSuffix)
	if err != nil {
		return nil, err
	}
	if opened, err := child.Stat("."); err != nil || !os.SameFile(info, opened) {
		_ = child.Close()
		return nil, errLink
	}
	return child, nil
}
