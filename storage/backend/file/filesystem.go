package file

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
)

// step describes an operation that runs in an entry's parent folder.
type step struct {
	op  string
	use backend.Access
	// create causes missing parent folders to be created.
	create bool
}

// inFolder checks the guard, opens the parent folder of at, and calls do with it.
func (o *Backend) inFolder(ctx context.Context, s step, at backend.Location, do func(context.Context, *objectFolder) error) (err error) {
	defer o.convert(at.Name(), &err)
	ctx, err = o.permit(ctx, s.use, at.URL())
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(at.Name(), "/")
	p, err := o.openNamed(ctx, s.op, name, s.create)
	if err != nil {
		return err
	}
	defer p.Close()
	return o.fail(s.op, name, do(ctx, p))
}

// ignoreMissing returns nil if err indicates that a file or its parent folder does not exist, and err otherwise.
func ignoreMissing(err error) error {
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder) {
		return nil
	}
	return err
}

// Lstat implements [backend.FileSystem].
func (o *Backend) Lstat(ctx context.Context, at backend.Location) (entry backend.Info, err error) {
	err = o.inFolder(ctx, step{op: "stat", use: backend.Read}, at, func(_ context.Context, p *objectFolder) error {
		info, err := p.Lstat(p.base)
		if err != nil {
			return err
		}
		var target string
		if info.Mode().Type() == fs.ModeSymlink {
			target, err = p.Readlink(p.base)
		}
		entry = describeEntry(info, target)
		return err
	})
	return entry, err
}

// HasWriter implements [backend.FileSystem].
func (o *Backend) HasWriter(ctx context.Context, at backend.Location) (has bool) {
	err := o.inFolder(ctx, step{op: "open", use: backend.Read}, at, func(_ context.Context, p *objectFolder) error {
		f, err := p.openFile(p.base, os.O_RDONLY|nonBlock, 0)
		if err != nil {
			return err
		}
		has = hasWriter(f)
		return f.Close()
	})
	return has && err == nil
}

// MakeFolder implements [backend.FileSystem].
func (o *Backend) MakeFolder(ctx context.Context, at backend.Location) error {
	s := step{op: "create folder of", use: backend.Change, create: true}
	return o.inFolder(ctx, s, at, func(_ context.Context, p *objectFolder) error { return o.syncs.Sync(p.path) })
}

// SyncFolder implements [backend.FileSystem].
func (o *Backend) SyncFolder(ctx context.Context, at backend.Location) error {
	return o.inFolder(ctx, step{op: "sync", use: backend.Read}, at, func(_ context.Context, p *objectFolder) error {
		return o.syncs.Sync(p.path)
	})
}

// Chmod implements [backend.FileSystem].
func (o *Backend) Chmod(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	return o.inFolder(ctx, step{op: "chmod", use: backend.Change}, at, func(_ context.Context, p *objectFolder) error {
		f, err := p.openFile(p.base, os.O_RDONLY|nonBlock, 0)
		if err != nil {
			return err
		}
		return errors.Join(f.Chmod(mode.Perm()), f.Sync(), f.Close())
	})
}

// Chtimes implements [backend.FileSystem].
func (o *Backend) Chtimes(ctx context.Context, at backend.Location, modified time.Time) error {
	return o.inFolder(ctx, step{op: "set time of", use: backend.Change}, at, func(_ context.Context, p *objectFolder) error {
		return p.Chtimes(p.base, time.Time{}, modified)
	})
}

// DiscardPut implements [backend.FileSystem].
func (o *Backend) DiscardPut(ctx context.Context, at backend.Location, token string) error {
	err := o.inFolder(ctx, step{op: "discard", use: backend.CleanUp}, at, func(_ context.Context, p *objectFolder) error {
		return p.remove(o.growingName(p, token))
	})
	return ignoreMissing(err)
}

// PutLink implements [backend.FileSystem].
func (o *Backend) PutLink(ctx context.Context, at backend.Location, target, token string, replace bool) error {
	s := step{op: "link", use: backend.Change, create: true}
	return o.inFolder(ctx, s, at, func(ctx context.Context, p *objectFolder) error {
		if err := storage.CheckPrecondition(ctx); err != nil {
			return err
		}
		err := p.Symlink(target, p.base)
		if errors.Is(err, fs.ErrExist) {
			if text, _ := p.Readlink(p.base); text == target { // text is empty for non-symlinks
				err = nil
			} else if replace {
				err = p.replaceWith(token, func(partial string) error { return p.Symlink(target, partial) })
			}
		}
		if err != nil {
			return err
		}
		o.giveGroup(p.Root, p.base)
		return o.syncs.Sync(p.path)
	})
}

// replaceWith calls create to make a file or link under a temporary name, then renames it to p.base.
func (p *objectFolder) replaceWith(token string, create func(partial string) error) error {
	partial := partialName(p.base, token)
	err := p.remove(partial)
	if err == nil {
		err = create(partial)
	}
	if err == nil {
		err = p.Rename(partial, p.base)
	}
	return errors.Join(err, p.remove(partial)) // rename is a no-op if both names link to the same file
}

// LinkTo implements [backend.FileSystem].
func (o *Backend) LinkTo(ctx context.Context, at backend.Location, other backend.FileSystem, to backend.Location, token string) error {
	const op = "back up"
	impossible := disk.Invalid(op, to.Name(), "backup folder must be on the same file system as the destination")
	target, ok := other.(*Backend)
	if !ok {
		return backend.StoreError(impossible)
	}
	return o.inFolder(ctx, step{op: op, use: backend.Read}, at, func(ctx context.Context, from *objectFolder) error {
		s := step{op: op, use: backend.Change, create: true}
		return target.inFolder(ctx, s, to, func(ctx context.Context, p *objectFolder) error {
			if err := storage.CheckPrecondition(ctx); err != nil {
				return err
			}
			err := p.replaceWith(token, func(partial string) error {
				return os.Link(filepath.Join(from.path, from.base), filepath.Join(p.path, partial))
			})
			link, failed := errors.AsType[*os.LinkError](err)
			switch {
			case errors.Is(err, syscall.EXDEV):
				return impossible
			case failed && link.Op == "link" && (isUnsupported(err) || errors.Is(err, syscall.EMLINK)):
				return &storage.Error{Op: op, Name: to.Name(), Kind: storage.ErrUnsupported, Err: err}
			case err != nil:
				return err
			}
			return o.syncs.Sync(p.path)
		})
	})
}

// Unlink implements [backend.FileSystem].
func (o *Backend) Unlink(ctx context.Context, at backend.Location) error {
	const op = "delete"
	err := o.inFolder(ctx, step{op: op, use: backend.Change}, at, func(ctx context.Context, p *objectFolder) error {
		info, err := p.Lstat(p.base)
		if err != nil {
			return err
		}
		if info.IsDir() {
			return notFile(op, at.Name())
		}
		return o.removeObject(ctx, p)
	})
	return ignoreMissing(err)
}

// removeObject durably removes p.base if the precondition in ctx holds.
func (o *Backend) removeObject(ctx context.Context, p *objectFolder) error {
	err := o.syncs.Change(p, func() error {
		if err := storage.CheckPrecondition(ctx); err != nil {
			return err
		}
		return p.remove(p.base)
	})
	if err != nil {
		return err
	}
	return o.syncs.Sync(p.path)
}

// RemoveFolder implements [backend.FolderRemover].
func (o *Backend) RemoveFolder(ctx context.Context, at backend.Location) error {
	const op = "remove folder"
	return o.inFolder(ctx, step{op: op, use: backend.Change}, at, func(_ context.Context, p *objectFolder) error {
		info, err := p.Lstat(p.base)
		if err != nil {
			return err
		}
		if !info.IsDir() {
			return disk.Invalid(op, at.Name(), "not a folder")
		}
		return p.Remove(p.base)
	})
}

// CreateFolder implements [backend.FileSystem].
func (o *Backend) CreateFolder(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	if _, err := os.Lstat(filepath.Clean(at.Name())); err == nil {
		return nil
	}
	s := step{op: "create folder", use: backend.Change, create: true}
	return o.inFolder(ctx, s, at, func(_ context.Context, p *objectFolder) error {
		return o.makeSubfolder(p, mode.Perm())
	})
}

// ChmodFolder implements [backend.FileSystem].
func (o *Backend) ChmodFolder(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	anyEntry := backend.At(strings.TrimSuffix(at.URL(), "/") + "/x")
	return o.inFolder(ctx, step{op: "chmod folder of", use: backend.Change}, anyEntry, func(_ context.Context, p *objectFolder) error {
		info, err := p.handle.Stat()
		if err != nil || info.Mode()&backend.FolderBits == mode {
			return err
		}
		return errors.Join(p.handle.Chmod(info.Mode()&^backend.FolderBits|mode), p.handle.Sync())
	})
}

// Permits implements [backend.Guarded].
func (o *Backend) Permits(ctx context.Context, use backend.Access, at backend.Location) error {
	_, err := o.permit(ctx, use, at.URL())
	return err
}
