package sftp

import (
	"context"
	"io"
	"math"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// drainTimeout is how long closing a file waits for outstanding responses.
const drainTimeout = time.Second

// body reads a file, starting at an offset, and keeps several requests in flight. It implements
// fileserver.FileStream.
type body struct {
	// ctx bounds the reading.
	ctx    context.Context
	client *Client
	*handle
	info fileserver.File
	// retain makes Close keep the file open for further ranges.
	retain bool
	// at is the next byte to deliver, and next is the next byte to request. Requests stop at
	// horizon, the end of the range. If toEnd is set, one more block is requested there to find the
	// end of the file.
	at, next, horizon int64
	toEnd             bool
	// block is the block being delivered, and rest is its undelivered part. err is returned after
	// rest.
	block *[]byte
	rest  []byte
	err   error
	// pending holds the requests in flight, in order.
	pending []*read
	// aborted is closed when the responses are no longer needed.
	aborted chan struct{}
	once    sync.Once
}

// read is the request for a block. size is valid after a receive from done.
type read struct {
	block *[]byte
	size  int
	done  <-chan error
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	for len(b.rest) == 0 {
		if b.err != nil {
			return 0, b.err
		}
		b.err = b.advance()
	}
	n := copy(p, b.rest)
	b.rest = b.rest[n:]
	return n, nil
}

// advance moves on to the next block, and returns the error to report once the block's bytes have
// been delivered.
func (b *body) advance() error {
	b.release()
	for len(b.pending) < b.session.depth() && (b.next < b.horizon || (b.next == b.horizon && b.toEnd)) {
		b.request()
	}
	if len(b.pending) == 0 {
		return errcode.Errorf(errcode.Internal, "more was read than the requested range")
	}
	r := b.pending[0]
	var err error
	select {
	case err = <-r.done:
	case <-b.aborted:
		return context.Canceled
	}
	b.pending = b.pending[1:]
	b.block = r.block
	b.rest = (*r.block)[:r.size]
	b.at += int64(r.size)
	if b.at > b.horizon {
		b.horizon = math.MaxInt64 // the reported size was too small
	}
	switch {
	case isEnd(err) && b.at < b.info.Size:
		return b.confirmEarlyEnd()
	case err == nil, isEnd(err):
		return err
	}
	return refused(fileserver.ConnectionLost(err), "")
}

// isEnd reports whether err is the server's status for the end of a file. The errors of a broken
// connection wrap io.EOF.
func isEnd(err error) bool {
	return err == io.EOF //nolint:errorlint // see above
}

// confirmEarlyEnd handles a file that ended before its reported size, by requesting the byte at
// that offset again.
func (b *body) confirmEarlyEnd() error {
	at := b.at
	err := within(b.ctx, func() error {
		_, err := b.file.ReadAt(make([]byte, 1), at)
		return err
	})
	switch {
	case isEnd(err):
		return io.EOF
	case err == nil:
		return errcode.Errorf(errcode.Reset, "the server reported the end of the file %d bytes early", b.info.Size-at)
	}
	return refused(fileserver.ConnectionLost(err), "")
}

// request sends the request for the next block. Servers that are backed by an object store need the
// requests to arrive in order.
func (b *body) request() {
	from := b.next
	size := int64(b.session.block)
	if from < b.horizon {
		size = min(size, b.horizon-from)
	}
	b.next += size
	r := &read{block: b.session.buffers.Get().(*[]byte)}
	r.done = b.session.requests.start(panics.Func(b.ctx, func() (err error) {
		r.size, err = b.file.ReadAt((*r.block)[:size], from)
		return err
	}))
	b.pending = append(b.pending, r)
}

func (b *body) release() {
	if b.block != nil {
		b.session.buffers.Put(b.block)
		b.block = nil
	}
}

// Stat implements fileserver.FileStream.
func (b *body) Stat() (fileserver.File, error) {
	ctx, cancel := context.WithTimeout(b.ctx, openTimeout)
	defer cancel()
	now, err := b.stat(ctx)
	return now, fileserver.ConnectionLost(err)
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.release()
	select {
	case <-b.aborted:
	default:
		if b.retain && (b.err == nil || isEnd(b.err)) {
			b.client.retain(b.ctx, b.handle)
			return nil
		}
	}
	b.client.closeFile(b.ctx, b.handle)
	return nil
}

// Abort implements network.Stream.
func (b *body) Abort() { b.once.Do(func() { close(b.aborted) }) }
