package webdav

import (
	"context"

	"godwit/storage/backend"
)

// createFolders implements [backend.FolderCreator].
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.connTo(ctx, at).makeFolder(at.URL())
}
