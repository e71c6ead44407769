package ftp

import (
	"cmp"
	"context"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
)

// createFolders implements CreateFolders without the access check.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.withCleanPath(ctx, at, (*conn).makeFolders)
}

// makeFolders creates a folder and its parents. Negative replies are ignored, because the folder may already exist.
func (c *conn) makeFolders(name string) error {
	parent := fileserver.Dir(name)
	if parent == name {
		return nil
	}
	if err := c.makeFolders(parent); err != nil {
		return err
	}
	return ignoreRefusal(c.run("MKD", name))
}

// RealPath implements [backend.LinkResolver]. It relies on PWD, in which most servers resolve symlinks.
func (c *Client) RealPath(ctx context.Context, at backend.Location) (string, error) {
	return c.Guard.RealPath(ctx, at, c.realPath)
}

func (c *Client) realPath(ctx context.Context, at backend.Location) (resolved string, _ error) {
	err := c.withPath(ctx, at, func(on *conn, name string) (err error) {
		resolved, err = on.realPath(cmp.Or(name, "."))
		return ignoreRefusal(err)
	})
	return resolved, err
}

// realPath temporarily changes to folder and returns the path reported by PWD.
func (c *conn) realPath(folder string) (string, error) {
	defer c.leave()
	if err := c.enter(folder); err != nil {
		return "", err
	}
	r, err := c.optional("PWD", "")
	if err != nil {
		return "", err
	}
	return r.folder(), nil
}
