package ftp

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// SetModTime implements [backend.TimeSetter].
func (c *Client) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (string, error) {
	return "", c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		var offered bool
		err := c.withPath(ctx, at, func(on *conn, name string) error {
			offered = on.features.offers("MFMT")
			if !offered {
				return nil
			}
			if err := upload.MayChange(ctx); err != nil {
				return err
			}
			return on.setModTime(name, change.ModTime)
		})
		switch {
		case isRefusal(err):
			return errcode.Errorf(errcode.Status, "failed to set modification time: %v", err)
		case err == nil && !offered:
			return errcode.Errorf(errcode.Status, "server does not support setting modification times")
		}
		return err
	})
}

// setModTime sends MFMT. The caller must check that the server supports it.
func (c *conn) setModTime(path string, modified time.Time) error {
	return c.run("MFMT", modified.UTC().Format(timeLayout)+" "+path)
}
