package webdav

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
)

// CreateFolders implements [backend.FolderCreator].
func (c *Client) CreateFolders(ctx context.Context, at backend.Location) error {
	return c.guard.CreateFolders(ctx, at, c.createFolders)
}

func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	u := &upload.Upload{URL: at.URL(), Headers: at.Headers, Network: at.Network}
	conn := &uploadConn{ctx: ctx, client: c, upload: u}
	return conn.makeFolder(at.URL())
}
