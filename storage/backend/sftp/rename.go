package sftp

import (
	"context"
	"errors"
	"io/fs"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// renameFile implements Rename without the access check.
func (c *Client) renameFile(ctx context.Context, from, to backend.Location) error {
	u, err := url.Parse(from.URL())
	target, targetErr := url.Parse(to.URL())
	if err != nil || targetErr != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	oldName := fileserver.Clean(pathOf(u))
	newName := fileserver.Clean(pathOf(target))
	var taken bool
	err = c.inSession(ctx, c.accountFor(from.Request(), u), func(r caller) error {
		// Check the target first, because many servers overwrite files even when told not to.
		_, err := r.lookup(newName, nil)
		taken = err == nil
		if !isRefusal(err) {
			return err
		}
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		// OpenSSH implements a plain RENAME as link and unlink. That never replaces the target, but it would delete a
		// file created under the old name between the two steps.
		if backend.IsAside(to) && r.extensions[extensionRename] {
			err = r.do(newPacket(packetExtended, extensionRename).text(oldName).text(newName))
			if !isRefusal(err) {
				return err
			}
		}
		err = r.do(newPacket(packetRename, oldName).text(newName))
		if isRefusal(err) {
			_, lookupErr := r.lookup(newName, nil)
			taken = lookupErr == nil
		}
		return err
	})
	if taken {
		return fileserver.Exists()
	}
	return changeError(ctx, err, u.Host, "failed to rename file"+serverText(err))
}

// Replace implements [backend.Mover].
func (c *Client) Replace(ctx context.Context, from backend.Location, _ backend.Backend, to backend.Location) error {
	return c.Guard.Rename(ctx, from, to, c.replaceFile)
}

func (c *Client) replaceFile(ctx context.Context, from, to backend.Location) error {
	u, err := url.Parse(from.URL())
	target, targetErr := url.Parse(to.URL())
	if err != nil || targetErr != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	err = c.inSession(ctx, c.accountFor(from.Request(), u), func(r caller) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		if r.extensions[extensionRename] {
			return r.do(newPacket(packetExtended, extensionRename).text(pathOf(u)).text(pathOf(target)))
		}
		return r.do(newPacket(packetRename, pathOf(u)).text(pathOf(target)))
	})
	return changeError(ctx, err, u.Host, "failed to rename file"+serverText(err))
}

// Lstat implements [backend.LinkDescriber].
func (c *Client) Lstat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return c.Guard.Stat(ctx, at, c.lstat)
}

func (c *Client) lstat(ctx context.Context, at backend.Location) (backend.Info, error) {
	u, err := url.Parse(at.URL())
	if err != nil {
		return backend.Info{}, errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	name := fileserver.Clean(pathOf(u))
	var found attributes
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) (err error) {
		found, err = r.stat(packetLstat, name)
		if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
			found, err = r.listed(name)
		}
		return err
	})
	if err != nil {
		return backend.Info{}, network.Describe(ctx, refused(err, name), u.Host)
	}
	return dirEntry{attributes: found}.info(), nil
}

// changeError converts the error from a mutating request, which may be nil. If the server rejected the request, the
// result has the given message.
func changeError(ctx context.Context, err error, host, message string) error {
	switch {
	case isRefusal(err):
		return errcode.Errorf(errcode.Status, "%s", message)
	case err != nil:
		return network.Describe(ctx, err, host)
	}
	return nil
}
