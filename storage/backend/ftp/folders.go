package ftp

import (
	"cmp"
	"context"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
)

// createFolders implements CreateFolders without the access check.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.withPath(ctx, at, (*conn).makeFolders)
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
	u, invalid := c.parse(at.URL())
	if invalid != nil {
		return "", invalid
	}
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) (err error) {
		resolved, err = on.realPath(cmp.Or(pathOf(u), "."))
		return ignoreRefusal(err)
	})
	if err != nil {
		return "", network.Describe(ctx, err, u.Host)
	}
	c.give(on)
	return resolved, nil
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
