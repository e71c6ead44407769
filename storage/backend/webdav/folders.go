package webdav

import (
	"context"

	"godwit/storage/backend"
)

// createFolders is CreateFolders without the guard.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.connTo(ctx, at).makeFolder(at.URL())
}
