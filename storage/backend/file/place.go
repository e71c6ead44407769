package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"godwit/storage/backend"
)

// objectFolder is an object's parent folder, held open for one operation so that all steps affect the same folder even
// if it is renamed.
type objectFolder struct {
	*folder
	folders *folders
	// path is the folder's path, and base is the name of the object in it.
	path, base string
}

// Close releases the folder.
func (p *objectFolder) Close() error {
	p.folders.release(p.folder)
	return nil
}

// open opens the folder that contains name. If create is set, missing folders are created, and are
// durable once the folder is synced. Otherwise a missing folder results in fs.ErrNotExist.
func (o *Backend) open(name string, create bool) (*objectFolder, error) {
	p := &objectFolder{folders: o.folders, path: filepath.Dir(name), base: filepath.Base(name)}
	p.folder = o.folders.acquire(p.path)
	if p.folder != nil {
		return p, nil
	}
	open := o.openFromRoot
	if o.top != "" {
		open = o.openBelow
	}
	var err error
	if p.folder, err = open(p.path, create); err != nil {
		return nil, err
	}
	o.folders.add(p.path, p.folder)
	return p, nil
}

// openFromRoot opens a folder, bypassing the cache of open folders.
func (o *Backend) openFromRoot(path string, create bool) (*folder, error) {
	root, err := o.openFollowing(path, create)
	if err != nil {
		return nil, err
	}
	return newFolder(root)
}

// openFollowing opens a folder, following symlinks that stay inside its root.
func (o *Backend) openFollowing(path string, create bool) (*os.Root, error) {
	root, err := o.openPath(path, create)
	if isEscape(err) {
		if target, inside := o.resolveLinks(path); inside {
			return o.openPath(target, create)
		}
	}
	return root, err
}

// resolveLinks resolves the symlinks in path and reports whether the target stays inside its root. It is needed because
// os.Root rejects all absolute symlinks. The result is opened through the root again, so a symlink that changes in the
// meantime cannot escape.
func (o *Backend) resolveLinks(path string) (target string, inside bool) {
	target, err := realPath(path)
	if err != nil || o.roots == nil {
		return target, err == nil
	}
	root := o.rootOf(path)
	realRoot, err := filepath.EvalSymlinks(root)
	if err != nil {
		return "", false
	}
	rest, err := filepath.Rel(realRoot, target)
	return filepath.Join(root, rest), err == nil && filepath.IsLocal(rest)
}

// realPath resolves the symbolic links in the part of a path that exists.
func realPath(path string) (string, error) {
	existing := path
	missing := ""
	target, err := filepath.EvalSymlinks(existing)
	for errors.Is(err, fs.ErrNotExist) && existing != filepath.Dir(existing) {
		missing = filepath.Join(filepath.Base(existing), missing)
		existing = filepath.Dir(existing)
		target, err = filepath.EvalSymlinks(existing)
	}
	return filepath.Join(target, missing), err
}

// openPath opens a folder relative to its root.
func (o *Backend) openPath(path string, create bool) (*os.Root, error) {
	top, rest, err := o.openTop(path)
	if err != nil {
		return nil, err
	}
	if rest == "." {
		return top, nil
	}
	defer top.Close()
	folder, err := top.OpenRoot(rest + folderSuffix)
	if create && errors.Is(err, fs.ErrNotExist) {
		if err := o.makeFolders(top, rest); err != nil {
			return nil, err
		}
		return top.OpenRoot(rest + folderSuffix)
	}
	return folder, err
}

// folderSuffix is appended to a path so that the system rejects anything but a folder before
// opening it. Opening a pipe would block.
const folderSuffix = "/."

// openTop opens an ancestor of folder as an os.Root, so that symlinks on the way to folder cannot escape it. The
// ancestor is the configured root containing folder or, if there are no roots, the deepest existing folder on the path.
// rest is folder's path relative to the ancestor.
func (o *Backend) openTop(folder string) (top *os.Root, rest string, err error) {
	if o.roots != nil {
		root := o.rootOf(folder)
		if root == "" {
			return nil, "", backend.ErrOutside
		}
		top, err = os.OpenRoot(root + folderSuffix)
		if err != nil {
			return nil, "", err
		}
		rest, err = filepath.Rel(root, folder)
		return top, rest, err
	}
	for at := folder; ; at = filepath.Dir(at) {
		top, err = os.OpenRoot(at + folderSuffix)
		if err == nil {
			rest, err = filepath.Rel(at, folder)
			return top, rest, err
		}
		if !errors.Is(err, fs.ErrNotExist) || at == filepath.Dir(at) {
			return nil, "", err
		}
	}
}

// rootOf returns the deepest configured root that contains folder, or "" if there is none.
func (o *Backend) rootOf(folder string) string {
	found := ""
	for _, root := range o.roots {
		rel, err := filepath.Rel(root, folder)
		if err == nil && filepath.IsLocal(rel) && len(root) > len(found) {
			found = root
		}
	}
	return found
}

// makeSubfolder creates the folder p.base, unless something with that name exists.
func (o *Backend) makeSubfolder(p *objectFolder, mode fs.FileMode) error {
	mkdir := func() error { return o.makeFolder(p.Root, p.base, mode) }
	if err := o.syncs.Create(o.syncs.volumeOfFolder(p.folder), p.path, mkdir); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// makeFolder creates a folder with a mode, limited by the umask or the default ACL.
func (o *Backend) makeFolder(top *os.Root, path string, mode fs.FileMode) error {
	if err := top.Mkdir(path, mode); err != nil {
		return err
	}
	o.giveGroup(top, path)
	return nil
}

// makeFolders creates each folder on path, relative to top, and syncs its parent.
func (o *Backend) makeFolders(top *os.Root, path string) error {
	done := "."
	for name := range strings.SplitSeq(filepath.ToSlash(path), "/") {
		next := filepath.Join(done, name)
		err := o.makeFolder(top, next, newFolderMode)
		if err == nil {
			err = o.syncs.Sync(filepath.Join(top.Name(), done))
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		done = next
	}
	return nil
}

// lstat is like Lstat, but returns nil, nil if the file does not exist.
func (f *folder) lstat(name string) (fs.FileInfo, error) {
	info, err := f.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return info, err
}

// remove removes the named file from the folder, if it exists.
func (p *objectFolder) remove(name string) error {
	if err := p.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
