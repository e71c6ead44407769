package file

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"godwit/storage"
	"godwit/storage/backend"
)

// CloneFolder implements [backend.FolderCloner].
func (o *Backend) CloneFolder(ctx context.Context, model, at backend.Location) error {
	if _, err := os.Lstat(filepath.Clean(at.Name())); err == nil {
		return nil
	}
	original, err := os.Stat(model.Name())
	if err != nil {
		return nil //nolint:nilerr // a folder that is gone has nothing to move
	}
	mode := original.Mode() & (backend.FolderBits | fs.ModeSetgid)
	if os.Geteuid() != 0 {
		mode |= 0o700
	}
	s := step{op: "create folder", use: backend.Change, create: true}
	return o.inFolder(ctx, s, at, func(ctx context.Context, p *objectFolder) error {
		if err := storage.CheckPrecondition(ctx); err != nil {
			return err
		}
		mkdir := func() error { return p.Mkdir(p.base, mode.Perm()) }
		err := o.syncs.Create(o.syncs.volumeOfFolder(p.folder), p.path, mkdir)
		if errors.Is(err, fs.ErrExist) {
			return nil
		}
		if err != nil {
			return err
		}
		created, err := p.openFile(p.base, os.O_RDONLY|nonBlock, 0)
		if err != nil {
			return err
		}
		cloneOwnerAndAttrs(created, model.Name(), original)
		_ = created.Chmod(mode) // some file systems have no modes
		return created.Close()
	})
}
