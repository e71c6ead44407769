package file

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"godwit/storage"
	"godwit/storage/disk"
)

// Below returns a variant of the store for names below the folder top. That store follows no
// symbolic link below top, and returns ErrInvalid for a path through a link.
func (o *Objects) Below(top string) *Objects {
	other := *o
	other.top, other.folders = filepath.Clean(top), newFolders()
	other.folders.keep = keptFolders
	return &other
}

// keptFolders is how many idle folders stay open in a store returned by Below. The files of such a
// store are accessed in order.
const keptFolders = 32

// errLink is the cause for a path through a link.
var errLink = &storage.Error{Op: "open", Name: "folder", Kind: storage.ErrInvalid, Err: storage.ErrNotFile}

// openBelow opens a folder below o.top, name by name.
func (o *Objects) openBelow(path string, create bool) (*os.Root, error) {
	rest, err := filepath.Rel(o.top, path)
	if err != nil || !filepath.IsLocal(rest) {
		return nil, storage.ErrOutside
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
func (o *Objects) openChild(parent *os.Root, at, name string, create bool) (*os.Root, error) {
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

// inFolder calls do in the folder of a name.
func (o *Objects) inFolder(ctx context.Context, op, name string, create bool, do func(*objectFolder) error) error {
	p, err := o.openNamed(ctx, op, name, create)
	if err != nil {
		return err
	}
	defer p.Close()
	if err := do(p); err != nil {
		return o.fail(op, name, err)
	}
	return nil
}

// ignoreMissing returns nil if the error means that a name or its folder does not exist.
func ignoreMissing(err error) error {
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder) {
		return nil
	}
	return err
}

// Lstat describes the entry with the given name, of any type. A link is not followed; target is its
// text.
func (o *Objects) Lstat(ctx context.Context, name string) (info fs.FileInfo, target string, err error) {
	err = o.inFolder(ctx, "stat", name, false, func(p *objectFolder) (err error) {
		if info, err = p.Lstat(p.base); err == nil && info.Mode().Type() == fs.ModeSymlink {
			target, err = p.Readlink(p.base)
		}
		return err
	})
	return info, target, err
}

// MakeFolder creates the missing folders above a name.
func (o *Objects) MakeFolder(ctx context.Context, name string) error {
	return o.inFolder(ctx, "create folder of", name, true, func(*objectFolder) error { return nil })
}

// SyncFolder makes a name durable.
func (o *Objects) SyncFolder(name string) error {
	if err := o.syncs.Sync(filepath.Dir(name)); err != nil {
		return o.fail("sync", name, err)
	}
	return nil
}

// Chmod sets the permission bits of a file.
func (o *Objects) Chmod(ctx context.Context, name string, mode fs.FileMode) error {
	return o.inFolder(ctx, "chmod", name, false, func(p *objectFolder) error {
		f, err := p.openFile(p.base, os.O_RDONLY|nonBlock, 0)
		if err != nil {
			return err
		}
		return errors.Join(f.Chmod(mode.Perm()), f.Sync(), f.Close())
	})
}

// DiscardPut removes the partial file that an interrupted Put with a token has left.
func (o *Objects) DiscardPut(ctx context.Context, name, token string) error {
	return ignoreMissing(o.inFolder(ctx, "discard", name, false, func(p *objectFolder) error {
		return p.remove(partialName(p.base, token))
	}))
}

// PutLink creates a symbolic link. Unless replace is set, it returns ErrExists if a file or a
// different link already has the name.
func (o *Objects) PutLink(ctx context.Context, name, target, token string, replace bool) error {
	return o.inFolder(ctx, "link", name, true, func(p *objectFolder) error {
		if err := storage.CheckPrecondition(ctx); err != nil {
			return err
		}
		err := p.Symlink(target, p.base)
		if errors.Is(err, fs.ErrExist) {
			if text, _ := p.Readlink(p.base); text == target { // anything but a link has no text
				err = nil
			} else if replace {
				err = p.replaceWith(token, func(partial string) error { return p.Symlink(target, partial) })
			}
		}
		if err != nil {
			return err
		}
		return o.syncs.Sync(p.path)
	})
}

// replaceWith calls create to make a file or link under a temporary name, and then renames it to
// the name of the object.
func (p *objectFolder) replaceWith(token string, create func(partial string) error) error {
	partial := partialName(p.base, token)
	err := p.remove(partial)
	if err == nil {
		err = create(partial)
	}
	if err == nil {
		err = p.Rename(partial, p.base)
	}
	return errors.Join(err, p.remove(partial)) // a rename between two names of one file keeps both
}

// LinkTo creates a hard link to a file or a symbolic link in another store, and replaces any
// existing entry with the new name. Both names must be on one file system that supports hard links.
func (o *Objects) LinkTo(ctx context.Context, name string, other *Objects, to, token string) error {
	const op = "back up"
	return o.inFolder(ctx, op, name, false, func(from *objectFolder) error {
		return other.inFolder(ctx, op, to, true, func(p *objectFolder) error {
			if err := storage.CheckPrecondition(ctx); err != nil {
				return err
			}
			err := p.replaceWith(token, func(partial string) error {
				return os.Link(filepath.Join(from.path, from.base), filepath.Join(p.path, partial))
			})
			if _, failed := errors.AsType[*os.LinkError](err); failed && disk.KindOf(err, "") == "" {
				return disk.Invalid(op, to, "the backup folder must be on the file system of the destination, which must have hard links")
			} else if err != nil {
				return err
			}
			return o.syncs.Sync(p.path)
		})
	})
}

// Unlink is like Delete, but also accepts a symbolic link.
func (o *Objects) Unlink(ctx context.Context, name string) error {
	const op = "delete"
	return ignoreMissing(o.inFolder(ctx, op, name, false, func(p *objectFolder) error {
		info, err := p.Lstat(p.base)
		if err != nil {
			return err
		}
		if info.IsDir() {
			return notFile(op, name)
		}
		if err := storage.CheckPrecondition(ctx); err != nil {
			return err
		}
		if err := p.remove(p.base); err != nil {
			return err
		}
		return o.syncs.Sync(p.path)
	}))
}

// RemoveFolder removes an empty folder.
func (o *Objects) RemoveFolder(ctx context.Context, name string) error {
	return o.inFolder(ctx, "remove folder", name, false, func(p *objectFolder) error {
		if info, err := p.Lstat(p.base); err != nil || !info.IsDir() {
			return err
		}
		return p.Remove(p.base)
	})
}
