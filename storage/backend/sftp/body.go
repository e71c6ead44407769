package sftp

import (
	"context"
	"errors"
	"io"

	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// body is the content of a response. It implements fileserver.FileStream.
type body struct {
	reader *reader
	handle *handle
	info   fileserver.File
	// ctx is the context of the request. abort ends that of the reader.
	ctx   context.Context
	abort context.CancelFunc
	// retain makes Close keep the file open for further ranges.
	retain bool
	// closed means that Stat has closed the file and given up the seat.
	closed bool
	// err is the error that Read has returned.
	err error
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.reader.Read(p)
	if isEnd(err) && b.reader.at < b.info.Size {
		err = b.confirmEarlyEnd()
	}
	b.err = refused(err, "")
	return n, b.err
}

// confirmEarlyEnd handles a file that ended before its reported size, by requesting the byte at
// that offset again.
func (b *body) confirmEarlyEnd() error {
	r := b.reader
	_, err := r.data(r.request(r.at, 1))
	switch {
	case isEnd(err):
		return io.EOF
	case err == nil:
		return errcode.Errorf(errcode.Reset, "the server reported the end of the file %d bytes early", b.info.Size-r.at)
	}
	return err
}

// Stat implements fileserver.FileStream.
func (b *body) Stat() (fileserver.File, error) {
	h := b.handle
	if !b.closed {
		found, err := h.describe(b.reader.allowing(openTimeout), b.reader.describeAfter())
		doubtful := errors.Is(err, errCrowded) || (found == fileserver.UnknownFile && h.seat.refusedAmong.Load() > 0)
		if !doubtful || !isEnd(b.err) {
			return found, err
		}
		// A mailbox does not deliver the file again, so only the question is repeated. That needs a
		// seat, for which nobody may wait who has one.
		h.closeShared(b.ctx)
		b.closed = true
	}
	var found attributes
	err := h.seat.client.inSession(b.ctx, h.seat.link.account, func(r caller) (err error) {
		found, err = r.stat(packetStat, h.path)
		return err
	})
	return describeIfAllowed(found, err)
}

// Close implements io.Closer.
func (b *body) Close() error {
	defer b.abort()
	r := b.reader
	r.recycle(r.pooled)
	r.pooled = nil
	r.rest = nil
	healthy := r.ctx.Err() == nil && (b.err == nil || isEnd(b.err))
	if !r.alone && r.ctx.Err() != nil && b.ctx.Err() == nil {
		r.limitUsers(1) // the watchdog of the body has no patience for the files of other users
	}
	outstanding := r.outstanding()
	switch {
	case b.closed:
	case healthy && b.retain:
		r.client.retain(b.ctx, b.handle)
	case healthy && !r.alone && len(outstanding) == 0:
		b.handle.closeShared(b.ctx)
	default:
		b.handle.close(b.ctx, outstanding)
	}
	return nil
}

// Abort implements network.Stream.
func (b *body) Abort() { b.abort() }
