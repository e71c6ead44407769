package ftp

import (
	"context"
	"errors"
	"net/url"
	"path"
	"strings"

	"godwit/internal/network"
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
	switch there, err := c.statFile(ctx, to); {
	case errcode.IsMissing(err):
		if err := c.checkNoFolder(ctx, to, target); err != nil {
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

// checkNoFolder fails with dest.exists if at is a folder or a symlink to one. Some servers report both as missing, and
// a rename would replace the symlink.
func (c *Client) checkNoFolder(ctx context.Context, at backend.Location, u *url.URL) error {
	name := path.Base(u.Path)
	if _, _, aside := place.ParseAside(name); aside {
		return nil
	}
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error {
		defer on.leave()
		return on.changeFolder(pathOf(u))
	})
	if isRefusal(err) {
		return nil
	}
	if err != nil {
		return network.Describe(ctx, err, u.Host)
	}
	c.give(on)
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
	u, err := c.parse(strings.TrimSuffix(from.URL(), "/"))
	if err != nil {
		return err
	}
	target, err := c.parse(to.URL())
	if err != nil {
		return err
	}
	on, err := c.command(ctx, c.accountFor(from.Request(), u), func(on *conn) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return on.rename(pathOf(u), pathOf(target))
	})
	switch {
	case err == nil:
		c.give(on)
		return nil
	case isRefusal(err):
		return errcode.Errorf(errcode.Status, "failed to rename file: %v", err)
	}
	return network.Describe(ctx, err, u.Host)
}
