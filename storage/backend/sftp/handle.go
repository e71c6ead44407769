package sftp

import (
	"context"
	"io/fs"
	"slices"

	"github.com/pkg/sftp"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// handle is a file that is open for reading, with the session that it occupies.
type handle struct {
	session *session
	file    *sftp.File
	path    string
}

// download is the key under which open files are retained. Requests have the same key if they are
// for the same file and their contexts have the same Done channel.
type download struct {
	account account
	path    string
	done    <-chan struct{}
}

// stat describes an open file. Servers may refuse FSTAT, STAT or both.
func (h *handle) stat(ctx context.Context) (fileserver.File, error) {
	var info fs.FileInfo
	err := within(ctx, func() (err error) {
		if info, err = h.file.Stat(); isRefusal(err) {
			info, err = h.session.sftp.Stat(h.path)
		}
		return err
	})
	switch {
	case isRefusal(err):
		return fileserver.UnknownFile, nil
	case err != nil:
		return fileserver.File{}, err
	}
	return describe(info)
}

// describe converts the attributes of a file. The library reports a missing size or time as 0.
func describe(info fs.FileInfo) (fileserver.File, error) {
	if info.IsDir() {
		return fileserver.File{}, backend.IsFolder()
	}
	if !info.Mode().IsRegular() {
		return fileserver.File{}, errcode.Errorf(errcode.Status, "the path is not a regular file")
	}
	found := fileserver.File{Size: max(info.Size(), 0), Mode: info.Mode().Perm()}
	if info.ModTime().Unix() > 0 {
		found.Modified = info.ModTime()
	}
	return found, nil
}

// closeFile closes a file. Its session is reused if the outstanding responses arrive soon.
func (c *Client) closeFile(ctx context.Context, h *handle) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := within(ctx, h.file.Close); err != nil && !isRefusal(err) { // Close waits for all reads
		c.end(h.session)
		return
	}
	c.give(h.session)
}

// retain keeps a file open for further ranges until ctx ends. Some servers remove a file as soon as
// any of its handles is closed.
func (c *Client) retain(ctx context.Context, h *handle) {
	key := download{h.session.link.account, h.path, ctx.Done()}
	c.mu.Lock()
	defer c.mu.Unlock()
	kept, known := c.retained[key]
	c.retained[key] = append(kept, h)
	if known {
		return
	}
	context.AfterFunc(ctx, panics.Guard(ctx, func() {
		c.mu.Lock()
		handles := c.retained[key]
		delete(c.retained, key)
		c.mu.Unlock()
		for _, h := range handles {
			c.closeFile(ctx, h)
		}
	}))
}

// takeRetained returns a handle that retain has kept, or nil.
func (c *Client) takeRetained(key download) *handle {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := c.retained[key]
	if len(kept) == 0 {
		return nil
	}
	h := kept[0]
	c.retained[key] = slices.Delete(kept, 0, 1)
	return h
}
