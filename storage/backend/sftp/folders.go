package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
)

// createFolders implements CreateFolders without the access check.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.createWith(ctx, at, caller.makeFolder)
}

// createWith calls create with the folder's path. It ignores rejections by the server, because the folder may already
// exist.
func (c *Client) createWith(ctx context.Context, at backend.Location, create func(r caller, name string) error) error {
	return optional(c.withPath(ctx, at, func(r caller, name string) error { return create(r, fileserver.Clean(name)) }))
}

// mayLackFolder reports whether err may be due to a missing parent folder. The protocol does not specify a status for
// that.
func (s *session) mayLackFolder(err error) bool {
	isVague := isRefusal(err) && !s.openSSH
	return errors.Is(err, fs.ErrNotExist) || isVague
}

// makeFolder creates a folder and its parents, even on servers that reject STAT.
func (r caller) makeFolder(name string) error { return r.makeFolderWith(name, 0) }

// makeFolderWith is like makeFolder, but requests the given mode for the innermost folder, unless mode is 0.
func (r caller) makeFolderWith(name string, mode fs.FileMode) error {
	mkdir := func() error { return r.do(newPacket(packetMkdir, name).createMode(mode)) }
	refusal := mkdir()
	parent := fileserver.Dir(name)
	if parent == name || !r.mayLackFolder(refusal) {
		return refusal
	}
	if !errors.Is(refusal, fs.ErrNotExist) { // the folder may exist
		if _, err := r.stat(packetStat, name); !isRefusal(err) {
			return cmp.Or(err, refusal)
		}
	}
	if err := optional(r.makeFolder(parent)); err != nil {
		return err
	}
	return mkdir()
}

// RealPath implements [backend.LinkResolver].
func (c *Client) RealPath(ctx context.Context, at backend.Location) (string, error) {
	return c.Guard.RealPath(ctx, at, c.realPath)
}

func (c *Client) realPath(ctx context.Context, at backend.Location) (string, error) {
	return c.resolve(ctx, at, packetRealpath, "")
}

// resolve sends a REALPATH or READLINK request for a path on at's server, or for at itself if name is "". It returns ""
// if the server rejects it.
func (c *Client) resolve(ctx context.Context, at backend.Location, request byte, name string) (resolved string, _ error) {
	err := c.withPath(ctx, at, func(r caller, own string) error {
		in, err := r.wait(r.start(newPacket(request, cmp.Or(name, own, "."))), packetName)
		var count uint32
		if err == nil && in.ReadUint32(&count) && count == 1 {
			readString(&in, &resolved)
		}
		return err
	})
	if optional(err) != nil {
		return "", err
	}
	return resolved, nil
}
