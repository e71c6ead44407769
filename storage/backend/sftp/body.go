package sftp

import (
	"context"
	"errors"
	"io"
	"net"

	"godwit/internal/network"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

// body is a response body. It implements fileserver.FileStream.
type body struct {
	reader *reader
	handle *handle
	info   fileserver.File
	// ctx is the request's context. abort cancels the reader's context.
	ctx   context.Context
	abort context.CancelFunc
	// socket is the underlying connection. Abort uses this separate reference because it must not access fields that
	// Read modifies.
	socket net.Conn
	// retain makes Close keep the file open for further ranges.
	retain bool
	// anySize is true if the caller does not rely on the reported size.
	anySize bool
	// released is true if Stat released the lease.
	released bool
	// err is the sticky error returned by Read.
	err error
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.reader.Read(p)
	switch {
	case err == nil:
	case isEnd(err) && b.reader.at < b.info.Size:
		err = b.confirmEarlyEnd()
	case b.mayMeanEnd(err):
		err = b.confirmEnd(err)
	case !isEnd(err):
		err = b.explain(err)
	}
	b.err = refused(err, "")
	return n, b.err
}

// mayMeanEnd reports whether a read error may just mean EOF, because some servers respond with a generic failure at the
// end of a file. If the reported size is 0, which may mean unknown, only an empty response counts.
func (b *body) mayMeanEnd(err error) bool {
	atEnd := b.reader.at == b.info.Size
	return atEnd && isFailure(err) && (b.info.Size > 0 || errors.Is(err, errNoData))
}

// confirmEnd retries the read at the reported size, and returns io.EOF if the server still has no data there.
func (b *body) confirmEnd(refusal error) error {
	r := b.reader
	_, err := r.data(r.request(r.at, 1))
	switch {
	case err == nil:
		return b.explain(refusal)
	case b.mayMeanEnd(err):
		return io.EOF
	}
	return err
}

// explain handles a failed read and returns the error to report. If too many or too large requests may have caused the
// failure, it also reduces them for the host.
func (b *body) explain(err error) error {
	r := b.reader
	cause := err
	if b.isAborted() {
		cause = errStalled
	}
	r.noteFailure(cause, r.from, r.at)
	mayNotSeek := !r.ordered && r.from > 0 && r.at == r.from
	if mayNotSeek && errcode.Has(refused(err, ""), errcode.StatusRetry) {
		return errcode.Errorf(errcode.Range, "failed to read file from byte %d%s", r.from, serverText(err))
	}
	return err
}

// isAborted reports whether the body's watchdog canceled the reader.
func (b *body) isAborted() bool { return b.reader.ctx.Err() != nil && b.ctx.Err() == nil }

// confirmEarlyEnd handles a file that ended before its reported size, by requesting the byte at
// that offset again.
func (b *body) confirmEarlyEnd() error {
	r := b.reader
	_, err := r.data(r.request(r.at, 1))
	switch {
	case isEnd(err) && (r.ordered || b.anySize):
		return io.EOF
	case isEnd(err):
		return b.confirmWithNewHandle()
	case err == nil:
		return b.endedEarly(r.at)
	}
	return err
}

// endedEarly returns the error for a premature EOF at offset end.
func (b *body) endedEarly(end int64) error {
	return errcode.Errorf(errcode.Reset, "server reported end of file %d bytes early", b.info.Size-end)
}

// Stat implements fileserver.FileStream.
func (b *body) Stat() (fileserver.File, error) {
	if b.handle.needsFstat && b.handle.isOpen {
		r := b.reader.withTimeout(openTimeout)
		return b.handle.describe(r, r.start(newPacket(packetFstat, b.handle.file)))
	}
	if !b.reader.keepsFiles {
		return b.describeClosed()
	}
	return b.handle.describe(b.reader.withTimeout(openTimeout), b.reader.describeAfter())
}

// Close implements io.Closer.
func (b *body) Close() error {
	defer b.abort()
	r := b.reader
	r.recycle(r.pooled)
	r.pooled = nil
	r.rest = nil
	readsSucceeded := b.err == nil || isEnd(b.err)
	healthy := r.ctx.Err() == nil && readsSucceeded
	if r.sharesSessions() && !r.alone && b.isAborted() {
		r.limitUsers(1) // the body's watchdog doesn't allow for waiting behind other files
	}
	outstanding := r.outstanding()
	switch {
	case b.released:
	case !b.handle.isOpen:
		b.handle.lease.release(r.ctx.Err() != nil)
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
func (b *body) Abort(cause error) {
	network.ReportError(b.socket, cause)
	b.abort()
}
