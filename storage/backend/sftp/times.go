package sftp

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
)

// SetModTime implements [backend.TimeSetter].
func (c *Client) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (string, error) {
	return "", c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		err := c.withPath(ctx, at, func(r caller, name string) error {
			if err := upload.MayChange(ctx); err != nil {
				return err
			}
			return r.do(timePacket(name, change.ModTime))
		})
		return changeError(err, "failed to set modification time")
	})
}
