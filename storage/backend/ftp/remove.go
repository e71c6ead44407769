package ftp

import (
	"context"
	"path"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// removeFile implements Remove without the access check.
func (c *Client) removeFile(ctx context.Context, at backend.Location) error {
	u, err := c.parse(at.URL())
	if err != nil {
		return err
	}
	if at.IsFolder() {
		return errcode.Errorf(errcode.PathInvalid, "URL refers to a folder")
	}
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return on.run("DELE", pathOf(u))
	})
	switch code := codeOf(err); {
	case err == nil:
		c.give(on)
		return nil
	case code == 0:
		return network.Describe(ctx, err, u.Host)
	case refusesFile(code) && c.lacks(ctx, at, path.Base(u.Path)):
		return nil
	case isPermanent(err):
		return errcode.Errorf(errcode.Status, "failed to remove file: %v", err)
	}
	return errcode.Errorf(errcode.StatusRetry, "temporarily unable to remove file: %v", err)
}

// removeFolder implements RemoveFolder without the access check.
func (c *Client) removeFolder(ctx context.Context, at backend.Location) error {
	u, err := c.parse(at.URL())
	if err != nil {
		return err
	}
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error { return on.run("RMD", pathOf(u)) })
	switch {
	case err == nil:
		c.give(on)
		return nil
	case codeOf(err) == 0:
		return network.Describe(ctx, err, u.Host)
	case codeOf(err) == codeClosing: // other temporary codes may also mean that the folder is not empty
		return errcode.Errorf(errcode.StatusRetry, "temporarily unable to remove folder: %v", err)
	}
	return errcode.Errorf(errcode.Status, "failed to remove folder: %v", err)
}

// lacks lists the parent folder and reports whether name is absent from it. This is needed because FTP uses the same
// reply for missing and inaccessible files.
func (c *Client) lacks(ctx context.Context, at backend.Location, name string) bool {
	at.Place = place.Of(at.URL()[:strings.LastIndexByte(at.URL(), '/')+1])
	other := func(path string) bool { return strings.TrimSuffix(path, "/") != name }
	for _, err := range c.listFolder(ctx, at, backend.ListOptions{Skip: other}) {
		if err == nil || backend.AsError(err).Code != errcode.SourceMissing {
			return false
		}
		// The folder itself is either missing or inaccessible, so look for it in its parent.
		at.Place = place.Of(strings.TrimSuffix(at.URL(), "/"))
		u, err := c.parse(at.URL())
		return err == nil && strings.Trim(u.Path, "/") != "" && c.lacks(ctx, at, path.Base(u.Path))
	}
	return true
}
