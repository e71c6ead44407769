package ftp

import (
	"context"
	"errors"
	"path"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// renameFile implements Rename without the access check. It first verifies that the target does not exist, because most
// servers would overwrite it.
func (c *Client) renameFile(ctx context.Context, from, to backend.Location) error {
	to.Place = place.Of(strings.TrimSuffix(to.URL(), "/"))
	target, err := c.parse(to.URL())
	if err != nil {
		return err
	}
	if backend.IsAside(to) && c.hasNoSize(ctx, to) { // no folder has such a name
		return c.replaceFile(ctx, from, to)
	}
	switch there, err := c.statFile(ctx, to); {
	case errcode.IsMissing(err):
		if err := c.checkNoFolder(ctx, to, path.Base(target.Path)); err != nil {
			return err
		}
	case errors.Is(err, backend.ErrFolder):
		return fileserver.Exists()
	case err != nil:
		return err
	case there.Size >= 0 || !c.lacks(ctx, to, path.Base(target.Path)):
		return fileserver.Exists()
	}
	return c.replaceFile(ctx, from, to)
}

// hasNoSize reports whether SIZE says that there is no such file. Some servers also say that about a folder.
func (c *Client) hasNoSize(ctx context.Context, at backend.Location) bool {
	return saysMissing(c.withPath(ctx, at, func(on *conn, name string) error {
		_, err := on.optional("SIZE", name)
		return err
	}))
}

// checkNoFolder fails with dest.exists if at is a folder or a symlink to one. Some servers report both as missing, and
// a rename would replace the symlink.
func (c *Client) checkNoFolder(ctx context.Context, at backend.Location, name string) error {
	if _, _, aside := place.ParseAside(name); aside {
		return nil
	}
	err := c.withPath(ctx, at, func(on *conn, folder string) error {
		defer on.leave()
		return on.changeFolder(folder)
	})
	if err != nil {
		return ignoreRefusal(err)
	}
	if c.lacks(ctx, at, name) { // bucket-backed servers accept CWD to any folder
		return nil
	}
	return fileserver.Exists()
}

// Replace implements [backend.Mover].
func (c *Client) Replace(ctx context.Context, from backend.Location, _ backend.Backend, to backend.Location) error {
	return c.Guard.Rename(ctx, from, to, c.replaceFile)
}

func (c *Client) replaceFile(ctx context.Context, from, to backend.Location) error {
	from.Place = place.Of(strings.TrimSuffix(from.URL(), "/"))
	target, err := c.parse(to.URL())
	if err != nil {
		return err
	}
	err = c.withPath(ctx, from, func(on *conn, name string) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return on.rename(name, pathOf(target))
	})
	if isRefusal(err) {
		return errcode.Errorf(errcode.Status, "failed to rename file: %v", err)
	}
	return err
}
