package ftp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"godwit/internal/outflow"
	"godwit/internal/panics"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

const (
	// blockSize is how many bytes are written at a time.
	blockSize = 64 << 10
	// pollInterval is how often the server is asked for the size of a file that is being written.
	pollInterval = time.Second
)

func (c *uploadConn) Write(name string, opts fileserver.WriteOptions) (fileserver.Written, error) {
	if opts.Offset > 0 && opts.Offset == c.upload.Size {
		return fileserver.Written{}, nil
	}
	if opts.Offset == 0 {
		limit, err := c.inheritedMode()
		if err != nil {
			return fileserver.Written{}, err
		}
		if fileserver.Exposes(fs.ModePerm, limit) {
			return c.writePrivate(name, limit, opts)
		}
	}
	return c.newWriter(name, opts).run(opts.Content)
}

// writePrivate writes a file that must be no more readable than limit. STOR takes no permissions, so it first stores an
// empty file and restricts it.
func (c *uploadConn) writePrivate(name string, limit fs.FileMode, opts fileserver.WriteOptions) (fileserver.Written, error) {
	empty, err := (&writer{uploadConn: c, name: name}).run(strings.NewReader(""))
	if err != nil {
		return empty, err
	}
	var before, after fs.FileMode
	err = c.call(func() (err error) {
		before, after, err = c.conn.setMode(name, limit|ownerReadWrite)
		return err
	})
	if err != nil {
		return empty, err
	}
	if fileserver.Exposes(after, limit) {
		return empty, fileserver.CannotRestrict(limit)
	}
	w := c.newWriter(name, opts)
	if privateByDefault := before != 0 && !fileserver.Exposes(before, limit); privateByDefault && c.Remove(name) == nil {
		return w.run(opts.Content)
	}
	// APPE keeps the file, whereas STOR makes some servers create another one with the default mode.
	w.appends = after != before
	written, err := w.run(opts.Content)
	if _, refused := errors.AsType[*fileserver.Refusal](err); refused {
		return empty, fileserver.CannotRestrict(limit)
	}
	return written, err
}

func (c *uploadConn) newWriter(name string, opts fileserver.WriteOptions) *writer {
	return &writer{uploadConn: c, name: name, from: opts.Offset, size: c.upload.Size, progress: opts.Progress}
}

// run writes the file and releases the connection.
func (w *writer) run(content io.Reader) (fileserver.Written, error) {
	err := w.write(content)
	if w.begun && !w.upload.Outgoing.InPlace && codeOf(err) == codeFileBusy {
		err = w.afterLateRefusal(err)
	}
	// The control connection was idle during the transfer, so the server may be about to close it. Return it to the
	// pool, so that the next command is repeated if that happens.
	w.release()
	return fileserver.Written{Begun: w.begun, Appended: w.appends && w.from > 0}, err
}

// writer writes one file.
type writer struct {
	*uploadConn
	name     string
	progress upload.Progress
	// from is the offset of the first byte; sent is the offset of the next byte.
	from int64
	sent atomic.Int64
	// size is the size of the complete file.
	size int64
	// appends is true if the content is sent with APPE instead of REST and STOR.
	appends bool
	// begun is set once the server has accepted the command that writes the file.
	begun bool
}

// write uploads content, opening the source if content is nil. If the server rejects the file, write retries once: with
// the other of STOR and APPE for an existing file, or after creating the parent folders for a new one.
func (w *writer) write(content io.Reader) error {
	if content == nil {
		opened, err := w.upload.Open(w.ctx, w.from, w.size-w.from)
		if err != nil {
			return err
		}
		defer opened.Close() //nolint:errcheck // it was only read
		content = opened
	}

	refused, err := w.store(content)
	folder := fileserver.Dir(w.name)
	switch {
	case !refused:
		return err
	case w.appends:
		w.appends = false
		refused, err = w.store(content)
	case w.from > 0:
		w.appends = true
		refused, err = w.store(content)
		if refused {
			return errNoResume()
		}
	case folder != fileserver.Dir(folder):
		if err := w.makeFolders(folder); err != nil {
			return err
		}
		refused, err = w.store(content)
	}
	if refused && isPermanent(err) {
		return asRefusal(err)
	}
	return err
}

func errNoResume() error { return fileserver.StartOver("server does not support resuming uploads") }

// afterLateRefusal handles a negative reply that arrives after STOR was accepted. Some servers, such as "rclone serve
// ftp", accept every STOR and open the file only afterwards. If nothing was written, the cause is a missing folder or a
// server that cannot resume.
func (w *writer) afterLateRefusal(refusal error) error {
	there, err := w.Lookup(w.name)
	switch {
	case err != nil:
		return err
	case w.from > 0 && there.Size <= w.from:
		return errNoResume()
	case w.from > 0 || !there.Missing || fileserver.Dir(w.name) == ".":
		return refusal
	}
	if err := w.makeFolders(fileserver.Dir(w.name)); err != nil {
		return err
	}
	w.begun = false
	return w.write(nil)
}

// makeFolders calls [conn.makeFolders] on a live connection.
func (c *uploadConn) makeFolders(name string) error {
	return c.call(func() error { return c.conn.makeFolders(name) })
}

// store sends STOR or APPE and, if the server accepts it, the content. refused reports whether the server rejected the
// command for a reason that may be specific to the file.
func (w *writer) store(content io.Reader) (refused bool, err error) {
	command := "STOR"
	offset := w.from
	if w.appends {
		command = "APPE"
		offset = 0
	}
	flow := outflow.Begin(w.ctx, w.size-w.from)
	err = w.call(func() error {
		if e := upload.MayChange(w.ctx); e != nil {
			return e
		}
		data, err := w.openData(command, w.name, offset)
		if err != nil {
			otherCauses := []int{codeNoDataConnection, codeNoSpace, codeStorageAllocation}
			refused = isRefusal(err) && !slices.Contains(otherCauses, codeOf(err))
			return err
		}
		w.begun = true
		flow.Follow(data.Conn)
		broken, err := w.feed(data, content)
		if err != nil {
			w.conn.abort(data)
			return err
		}
		if broken != nil {
			w.dog.Allow(closeTimeout) // wait briefly for the error reply
		}
		_, err = w.conn.finish(data)
		if broken != nil {
			w.conn.lost = true // replies and commands may be out of sync
			return cmp.Or[error](err, errcode.Errorf(errcode.Reset, "data connection lost"))
		}
		return err
	})
	flow.End(err == nil)
	return refused, err
}

// feed copies content to a data connection. Errors from the connection are returned in broken, and errors from reading
// content in err.
func (w *writer) feed(data *dataConn, content io.Reader) (broken, err error) {
	w.sent.Store(w.from)
	defer w.poll(w.dog.Context)()
	block := make([]byte, blockSize)
	for at := w.from; at < w.size; at = w.sent.Load() {
		w.dog.Suspend()
		n := min(blockSize, w.size-at)
		if _, err := io.ReadFull(content, block[:n]); err != nil {
			return nil, err
		}
		if w.upload.Ending() && !w.upload.Outgoing.InPlace {
			return nil, upload.Stopping().Err
		}
		w.dog.Allow(w.conn.transport.Config().StallTimeout)
		if _, err := data.Write(block[:n]); err != nil {
			return err, nil
		}
		w.sent.Add(n)
	}
	w.dog.Allow(w.storeTimeout())
	if secured, ok := data.Conn.(*tls.Conn); ok {
		return shutDown(secured), nil
	}
	return nil, nil
}

// shutDown closes the write side of a TLS connection, and drains the data that the server has sent.
// Closing a connection with unread session tickets would reset it, and the last bytes would be
// lost.
func shutDown(data *tls.Conn) error {
	if err := data.Handshake(); err != nil { // an empty file hasn't triggered the handshake yet
		return err
	}
	if err := data.CloseWrite(); err != nil {
		return err
	}
	if wire, ok := data.NetConn().(interface{ CloseWrite() error }); ok {
		_ = wire.CloseWrite() // the server may have closed the connection already
	}
	_ = data.SetReadDeadline(time.Now().Add(closeTimeout))
	_, _ = io.Copy(io.Discard, data) // only the reply on the control connection matters
	return nil
}

// abort closes the control connection and then the data connection. In the opposite order the
// server would consider the file complete.
func (c *conn) abort(data *dataConn) {
	c.lost = true
	c.disconnect()
	_ = data.SetDeadline(time.Unix(1, 0)) // prevent further writes
	_ = data.Close()
}

// poll periodically reports the file's size on the server as progress, until stop is called. It uses a second
// connection, and stops if the server rejects that connection.
func (w *writer) poll(parent context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(parent)
	ended := make(chan struct{})
	panics.Go(ctx, func() {
		defer close(ended)
		ticker := time.NewTicker(pollInterval)
		defer ticker.Stop()
		for err := error(nil); err == nil; {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
				err = w.reportSize(ctx)
			}
		}
	})
	return func() {
		cancel()
		<-ended
	}
}

func (w *writer) reportSize(ctx context.Context) error {
	second := &uploadConn{ctx: ctx, client: w.client, account: w.account}
	defer second.release()
	var r *reply
	err := second.call(func() (err error) {
		r, err = second.conn.optional("SIZE", w.name)
		return err
	})
	if err != nil {
		return err
	}
	// Report progress in whole blocks, whose checksums have already been computed. The last block is reported when the
	// transfer ends.
	if stored := min(r.size(), w.sent.Load(), w.size-1) - w.from; stored >= blockSize {
		w.progress.Confirmed(w.from+stored/blockSize*blockSize, time.Time{})
	}
	return nil
}
