package sftp

import (
	"context"
	"slices"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

const (
	// drainTimeout is how long closing a file waits for outstanding responses.
	drainTimeout = time.Second
	// closeTimeout is the stall timeout for closing a file in a shared session.
	closeTimeout = 5 * time.Second
)

// handle is a file that is open for reading, together with its session lease.
type handle struct {
	lease *sessionLease
	// file is the SFTP handle returned by the server.
	file string
	path string
	// isOpen is false before the file is opened, and after it was closed while the lease is kept.
	isOpen bool
	// described holds the attributes obtained before opening the file, on servers that may delete files on read.
	described fileserver.File
	// needsFstat is true if the server may delete files on read and refused to stat the path, so the open handle must
	// be statted instead.
	needsFstat bool
}

func (h *handle) open(r caller) (err error) {
	h.file, err = r.ownHandle(r.start(openPacket(h.path, openRead, 0)))
	h.isOpen = err == nil
	return err
}

// download identifies a file that is kept open between the range requests of one download. Requests belong to the same
// download if they are for the same file and their contexts share a Done channel.
type download struct {
	account account
	path    string
	done    <-chan struct{}
}

// newBody stats the file and returns its body, closing the file on error. If size is not content.UnknownSize, the
// content is requested at the same time.
func (h *handle) newBody(ctx context.Context, size int64) (*body, error) {
	reading, abort := context.WithCancel(ctx)
	r := caller{sessionLease: h.lease, ctx: reading, timeout: h.lease.conn.account.timeout()}
	b := &body{
		reader: newReader(r, h.file, 0, max(size, 0), size >= 0),
		handle: h,
		ctx:    ctx,
		abort:  abort,
		socket: r.conn.client.socket,
	}
	if !r.keepsFiles && !h.needsFstat {
		b.info = h.described
		return b, nil
	}
	fstat := r.start(newPacket(packetFstat, h.file))
	if r.ordered {
		b.reader.fill()
	}
	b.info, b.err = h.describe(r, fstat)
	if b.err != nil {
		_ = b.Close() // never fails
		return nil, b.err
	}
	return b, nil
}

// describe waits for the FSTAT response, falling back to STAT. Servers may reject either or both.
func (h *handle) describe(r caller, fstat *call) (fileserver.File, error) {
	found, err := r.attributes(fstat)
	if isRefusal(err) {
		found, err = r.stat(packetStat, h.path)
	}
	return describeIfAllowed(found, err)
}

// describeIfAllowed converts the result of a stat request. It returns UnknownFile if the server rejected the request.
func describeIfAllowed(found attributes, err error) (fileserver.File, error) {
	switch {
	case isRefusal(err):
		return fileserver.UnknownFile, nil
	case err != nil:
		return fileserver.File{}, err
	}
	return describe(found)
}

func describe(a attributes) (fileserver.File, error) {
	switch a.kind() {
	case 0, modeRegular:
	case modeDir:
		return fileserver.File{}, backend.IsFolder()
	default:
		return fileserver.File{}, errcode.Errorf(errcode.Status, "not a regular file")
	}
	found := fileserver.File{Size: max(a.size, 0), Mode: a.reportedMode()}
	if a.modified > 0 {
		found.Modified = a.modTime()
	}
	return found, nil
}

// close closes the file. Its session is reused if the outstanding responses arrive soon.
func (h *handle) close(ctx context.Context, outstanding []*call) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	err := caller{sessionLease: h.lease, ctx: ctx}.closeAfter(h.file, outstanding)
	h.lease.release(optional(err) != nil)
}

// closeShared closes a file in a shared session. All its requests must have completed.
func (h *handle) closeShared(ctx context.Context) {
	err := caller{sessionLease: h.lease, ctx: ctx, timeout: closeTimeout}.dismiss(h.file)
	h.lease.release(err != nil)
}

// closeAfter closes a handle once the server has executed the outstanding requests.
func (r caller) closeAfter(handle string, outstanding []*call) error {
	if !r.ordered {
		for _, c := range outstanding {
			if err := r.await(r.ctx, c, r.timeout); err != nil && !c.isDone() {
				return err
			}
		}
	}
	return r.status(r.startClose(handle))
}

// dismiss closes a read-only handle, ignoring any rejection. It waits for the response only if the server may process
// requests out of order, because a later OPEN could then run first and exceed the server's limit on open handles.
func (r caller) dismiss(handle string) error {
	closing := r.startClose(handle)
	if r.ordered {
		r.dismissed.Store(closing)
		return nil
	}
	return optional(r.status(closing))
}

// retain keeps a file open for further ranges until ctx is done. Some servers remove a file as soon as any of its
// handles is closed.
func (c *Client) retain(ctx context.Context, h *handle) {
	defer h.lease.pass.Park()
	key := download{h.lease.conn.account, h.path, ctx.Done()}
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
			h.close(ctx, nil)
		}
	}))
}

// takeRetained returns a handle kept by retain, or nil.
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
