package ftp

import (
	"context"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// SetModTime implements [backend.TimeSetter].
func (c *Client) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (string, error) {
	return c.Guard.SetModTime(ctx, at, change, c.setModTime)
}

// setModTime implements SetModTime using MFMT, without the access check.
func (c *Client) setModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	u, err := c.parse(at.URL())
	if err != nil {
		return "", err
	}
	var offered bool
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error {
		offered = on.features.offers("MFMT")
		if !offered {
			return nil
		}
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return on.setModTime(pathOf(u), change.ModTime)
	})
	switch {
	case isRefusal(err):
		return "", errcode.Errorf(errcode.Status, "failed to set modification time: %v", err)
	case err != nil:
		return "", network.Describe(ctx, err, u.Host)
	}
	c.give(on)
	if !offered {
		return "", errcode.Errorf(errcode.Status, "server does not support setting modification times")
	}
	return "", nil
}

// setModTime sends MFMT. The caller must check that the server supports it.
func (c *conn) setModTime(path string, modified time.Time) error {
	return c.run("MFMT", modified.UTC().Format(timeLayout)+" "+path)
}
