package file

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// FolderBits are the bits of a folder's mode that decide who may use the folder.
const FolderBits = fs.ModePerm | fs.ModeSticky

// Chtimes sets the modification time of a file.
func (o *Objects) Chtimes(ctx context.Context, name string, modified time.Time) error {
	return o.inFolder(ctx, "set time of", name, false, func(p *objectFolder) error {
		return p.Chtimes(p.base, time.Time{}, modified)
	})
}

// CreateFolder creates a folder with a mode, limited by the umask, unless its name exists. Missing
// folders above it get the default mode.
func (o *Objects) CreateFolder(ctx context.Context, name string, mode fs.FileMode) error {
	name = filepath.Clean(name)
	if _, err := os.Lstat(name); err == nil {
		return nil
	}
	return o.inFolder(ctx, "create folder", name, true, func(p *objectFolder) error {
		err := o.makeFolderWith(p.Root, p.base, mode.Perm())
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return o.syncs.Sync(p.path)
	})
}

// ChmodFolder sets the [FolderBits] of a folder.
func (o *Objects) ChmodFolder(ctx context.Context, name string, mode fs.FileMode) error {
	const anyEntry = "x"
	return o.inFolder(ctx, "chmod folder of", filepath.Join(name, anyEntry), false, func(p *objectFolder) error {
		info, err := p.handle.Stat()
		if err != nil || info.Mode()&FolderBits == mode {
			return err
		}
		return errors.Join(p.handle.Chmod(info.Mode()&^FolderBits|mode), p.handle.Sync())
	})
}
