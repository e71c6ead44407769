package file

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
)

// Rename implements [backend.Renamer].
func (o *Backend) Rename(ctx context.Context, from, to backend.Location) error {
	return o.MoveTo(ctx, from, o, to)
}

// MoveTo implements [backend.FileSystem].
func (o *Backend) MoveTo(ctx context.Context, at backend.Location, other backend.FileSystem, to backend.Location) error {
	return o.moveWith(ctx, at, other, to, move)
}

// Replace implements [backend.Mover].
func (o *Backend) Replace(ctx context.Context, from backend.Location, other backend.Backend, to backend.Location) error {
	return o.moveWith(ctx, from, other, to, func(from, to *objectFolder) error { return renameBetween(from, to, true) })
}

// moveWith opens the source and destination folders, calls rename, and makes the result durable.
func (o *Backend) moveWith(ctx context.Context, at backend.Location, other backend.Backend, to backend.Location, rename func(from, to *objectFolder) error) error {
	const op = "rename"
	impossible := disk.Invalid(op, to.Name(), "file system cannot move the file to that location")
	target, ok := other.(*Backend)
	if !ok {
		return backend.StoreError(impossible)
	}
	return o.inFolder(ctx, step{op: op, use: backend.Stage}, at, func(ctx context.Context, from *objectFolder) error {
		s := step{op: op, use: backend.Change, create: true}
		return target.inFolder(ctx, s, to, func(ctx context.Context, p *objectFolder) error {
			err := o.syncs.Change(p, func() error {
				if err := storage.CheckPrecondition(ctx); err != nil {
					return err
				}
				return rename(from, p)
			})
			switch {
			case errors.Is(err, syscall.EXDEV), errors.Is(err, syscall.EBUSY), errors.Is(err, syscall.EINVAL), errors.Is(err, errors.ErrUnsupported):
				return impossible
			case err != nil:
				return err
			case backend.IsAside(to): // the next step syncs the folder
				return nil
			}
			return errors.Join(o.syncs.Sync(p.path), o.syncs.Sync(from.path))
		})
	})
}

// move renames a file unless the new name exists. It does not use a hard link, because unlinking the old name could
// then delete a new file that was just created there.
func move(from, to *objectFolder) error {
	if err := renameBetween(from, to, false); !isUnsupported(err) {
		return err
	}
	if err := to.checkFree(to.base); err != nil {
		return err
	}
	return renameBetween(from, to, true)
}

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

// renameChecked renames a file after checking that the new name does not exist. It is used on file systems without hard
// links, such as exFAT. It may replace a file that another program creates concurrently.
func renameChecked(f *folder, from, to string) error {
	if err := f.checkFree(to); err != nil {
		return err
	}
	return f.Rename(from, to)
}

// checkFree returns fs.ErrExist if the folder has an entry with that name.
func (f *folder) checkFree(name string) error {
	info, err := f.lstat(name)
	if info != nil {
		return fs.ErrExist
	}
	return err
}
