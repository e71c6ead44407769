package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// removeFile implements Remove without the access check.
func (c *Client) removeFile(ctx context.Context, at backend.Location) error {
	var isDir bool
	err := c.withPath(ctx, at, func(r caller, name string) error {
		// Check the type first, because some servers would also remove an empty folder.
		found, err := r.lstat(name)
		isDir = err == nil && found.kind() == modeDir
		if err != nil || isDir {
			return err
		}
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		err = r.remove(name)
		if isRefusal(err) && found.kind() == modeLink && r.do(newPacket(packetRmdir, name)) == nil {
			return nil // Windows treats a link to a folder as a folder
		}
		return err
	})
	switch {
	case isRefusal(err) && errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return changeError(err, "failed to remove file"+causeText(err))
	case isDir:
		return errcode.Errorf(errcode.PathInvalid, "path is a folder")
	}
	return nil
}

// removeFolder implements RemoveFolder without the access check.
func (c *Client) removeFolder(ctx context.Context, at backend.Location) error {
	err := c.withPath(ctx, at, func(r caller, name string) error { return r.do(newPacket(packetRmdir, name)) })
	return changeError(err, "failed to remove folder"+causeText(err))
}

// causeText formats the reason for a rejection as a message suffix.
func causeText(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return ": permission denied" + serverText(err)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return ": no such file or folder"
	}
	return cmp.Or(serverText(err), ": server gave no reason")
}
