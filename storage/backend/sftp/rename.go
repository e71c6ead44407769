package sftp

import (
	"context"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// renameFile implements Rename without the access check.
func (c *Client) renameFile(ctx context.Context, from, to backend.Location) error {
	target, err := url.Parse(to.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	newName := fileserver.Clean(pathOf(target))
	var taken bool
	err = c.withPath(ctx, from, func(r caller, name string) error {
		oldName := fileserver.Clean(name)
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
	return changeError(err, "failed to rename file"+serverText(err))
}

// Replace implements [backend.Mover].
func (c *Client) Replace(ctx context.Context, from backend.Location, _ backend.Backend, to backend.Location) error {
	return c.Guard.Rename(ctx, from, to, c.replaceFile)
}

func (c *Client) replaceFile(ctx context.Context, from, to backend.Location) error {
	target, err := url.Parse(to.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	err = c.withPath(ctx, from, func(r caller, name string) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		if r.extensions[extensionRename] {
			return r.do(newPacket(packetExtended, extensionRename).text(name).text(pathOf(target)))
		}
		return r.do(newPacket(packetRename, name).text(pathOf(target)))
	})
	return changeError(err, "failed to rename file"+serverText(err))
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
		found, err = r.lstat(name)
		return err
	})
	if err != nil {
		return backend.Info{}, network.Describe(ctx, refused(err, name), u.Host)
	}
	return dirEntry{attributes: found}.info(), nil
}

// changeError replaces an error status from the server with an error that has the given message. It returns other
// errors, and nil, unchanged.
func changeError(err error, message string) error {
	if isRefusal(err) {
		return errcode.Errorf(errcode.Status, "%s", message)
	}
	return err
}
