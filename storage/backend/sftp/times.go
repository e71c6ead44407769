package sftp

import (
	"context"
	"net/url"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// SetModTime implements [backend.TimeSetter].
func (c *Client) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (string, error) {
	return c.Guard.SetModTime(ctx, at, change, c.setModTime)
}

// setModTime implements SetModTime using SETSTAT, without the access check.
func (c *Client) setModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	u, err := url.Parse(at.URL())
	if err != nil {
		return "", errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return r.do(timePacket(pathOf(u), change.ModTime))
	})
	return "", changeError(ctx, err, u.Host, "failed to set modification time")
}
