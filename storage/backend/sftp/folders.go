package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// createFolders is CreateFolders without the guard.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	create := func(r caller) error { return r.makeFolder(fileserver.Clean(pathOf(u))) }
	if err := c.inSession(ctx, c.accountFor(at.Request(), u), create); optional(err) != nil {
		return network.Describe(ctx, err, u.Host)
	}
	return nil
}

// mayLackFolder reports whether a file or a folder may have been refused because its parent is missing. The
// protocol prescribes no status for that.
func (s *session) mayLackFolder(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || (isRefusal(err) && !s.openSSH)
}

// makeFolder creates a folder and its parents, even on a server that refuses STAT.
func (r caller) makeFolder(name string) error {
	mkdir := func() error { return r.do(newPacket(packetMkdir, name).uint32(0)) }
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

func (c *Client) realPath(ctx context.Context, at backend.Location) (resolved string, _ error) {
	u, err := url.Parse(at.URL())
	if err != nil {
		return "", errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error {
		in, err := r.wait(r.start(newPacket(packetRealpath, cmp.Or(pathOf(u), "."))), packetName)
		var count uint32
		if err == nil && in.ReadUint32(&count) && count == 1 {
			readString(&in, &resolved)
		}
		return err
	})
	if optional(err) != nil {
		return "", network.Describe(ctx, err, u.Host)
	}
	return resolved, nil
}
