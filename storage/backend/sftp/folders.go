package sftp

import (
	"cmp"
	"context"
	"net/url"
	"path"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// CreateFolders implements [backend.FolderCreator].
func (c *Client) CreateFolders(ctx context.Context, at backend.Location) error {
	return c.guard.CreateFolders(ctx, at, c.createFolders)
}

func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(at.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	create := func(s *session) error { return optional(makeFolder(s, path.Clean(pathOf(u)))) }
	s, err := c.inSession(ctx, c.accountFor(at.Request(), u), create)
	if err != nil {
		return network.Describe(ctx, fileserver.ConnectionLost(err), u.Host)
	}
	c.give(s)
	return nil
}
