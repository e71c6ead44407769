package webdav

import (
	"context"

	"godwit/storage/backend"
)

// CreateFolders implements [backend.FolderCreator].
func (c *Client) CreateFolders(ctx context.Context, at backend.Location) error {
	return c.guard.CreateFolders(ctx, at, c.createFolders)
}

func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.connTo(ctx, at).makeFolder(at.URL())
}
