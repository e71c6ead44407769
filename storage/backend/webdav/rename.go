package webdav

import (
	"context"
	"net/http"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// renameFile implements Rename once the call has been authorized. It first checks that the target does not exist,
// because some servers ignore the Overwrite header.
func (c *Client) renameFile(ctx context.Context, from, to backend.Location) error {
	conn := c.connTo(ctx, to)
	there, err := conn.Lookup(to.URL())
	if err != nil {
		return conn.Explain(err).Err
	}
	if there.Exists || there.Dir {
		return fileserver.Exists()
	}
	return conn.move(from, to, fileserver.OverwriteNever)
}

// Replace implements [backend.Mover].
func (c *Client) Replace(ctx context.Context, from backend.Location, _ backend.Backend, to backend.Location) error {
	return c.Guard.Rename(ctx, from, to, func(ctx context.Context, from, to backend.Location) error {
		return c.connTo(ctx, to).move(from, to, fileserver.OverwriteExisting)
	})
}

func (c *Client) connTo(ctx context.Context, at backend.Location) *uploadConn {
	u := &upload.Upload{URL: at.URL(), Headers: at.Headers, Network: at.Network}
	return &uploadConn{ctx: ctx, client: c, upload: u}
}

// move renames one of the user's files or folders, as opposed to a temporary file.
func (c *uploadConn) move(from, to backend.Location, overwrite fileserver.Overwrite) error {
	if e := upload.MayChange(c.ctx); e != nil {
		return e
	}
	err := c.renameOnce(from.URL(), to.URL(), overwrite)
	if err == nil {
		return nil
	}
	if errcode.Has(err, errcode.DestExists) {
		return fileserver.Exists()
	}
	e := c.Explain(err).Err
	rejected := e.Status != 0 && e.Code.Class() != errcode.Transient
	// Apache responds with 500 if a folder is missing or protected.
	if e.Status == http.StatusInternalServerError || rejected {
		return errcode.Errorf(errcode.Status, "failed to rename file (status %d)", e.Status)
	}
	return e
}
