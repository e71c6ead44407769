package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// removeFile implements Remove without the access check.
func (c *Client) removeFile(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	var isDir bool
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error {
		// Check the type first, because some servers would also remove an empty folder.
		found, err := r.stat(packetLstat, pathOf(u))
		if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
			found, err = r.listed(pathOf(u))
		}
		isDir = err == nil && found.kind() == modeDir
		if err != nil || isDir {
			return err
		}
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		err = r.remove(pathOf(u))
		if isRefusal(err) && found.kind() == modeLink && r.do(newPacket(packetRmdir, pathOf(u))) == nil {
			return nil // Windows treats a link to a folder as a folder
		}
		return err
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case isRefusal(err):
		return errcode.Errorf(errcode.Status, "failed to remove file%s", causeText(err))
	case err != nil:
		return network.Describe(ctx, err, u.Host)
	case isDir:
		return errcode.Errorf(errcode.PathInvalid, "path is a folder")
	}
	return nil
}

// removeFolder implements RemoveFolder without the access check.
func (c *Client) removeFolder(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error { return r.do(newPacket(packetRmdir, pathOf(u))) })
	return changeError(ctx, err, u.Host, "failed to remove folder"+causeText(err))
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
