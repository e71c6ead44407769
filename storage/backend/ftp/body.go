package ftp

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/jlaffaye/ftp"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

const (
	// confirmTimeout is how long a server may take to confirm a complete transfer, closeTimeout how
	// long to acknowledge one that was given up.
	confirmTimeout = 20 * time.Second
	closeTimeout   = 5 * time.Second
)

// body reads a file from an offset on. It implements fileserver.FileStream.
type body struct {
	// ctx bounds the reading.
	ctx    context.Context
	client *Client
	conn   *conn
	path   string
	info   fileserver.File
	// undescribed: asked for size and time, the server has replied that the file is unavailable.
	undescribed bool
	// data is nil if no content was requested; ended: it is closed.
	data  *ftp.Response
	ended bool
	// at is the next byte.
	at int64
	// expected is the size of the file according to SIZE or else to the reply to RETR.
	expected int64
}

// errNoRestart says that a server has refused to send a file from an offset on.
var errNoRestart = errors.New("the server refuses REST")

// begin requests the range that req wants, or the whole file if restart is false.
func (b *body) begin(req backend.Request, restart bool) (*backend.Response, error) {
	info, refusal, err := b.conn.stat(b.path)
	if err != nil {
		return nil, err
	}
	// A file that had a size is gone. Otherwise the reply to RETR decides: some servers refuse SIZE
	// with 550 for files that they send.
	if info == fileserver.UnknownFile {
		code := codeOf(refusal)
		if code == ftp.StatusFileUnavailable && req.Size >= 0 {
			return nil, refusal
		}
		b.undescribed = code == ftp.StatusFileUnavailable || code == ftp.StatusFileActionIgnored
	}
	r, e := info.Answer(req)
	if e != nil {
		return nil, e
	}
	if b.info = info; req.DescribesOnly() {
		return r, nil
	}
	if !restart && r.Offset > 0 {
		r.Offset, r.Length, r.Ranges = 0, info.Size, false
	}
	b.at = r.Offset
	if b.data, err = b.conn.retrieve(b.path, r.Offset); err != nil {
		if code := codeOf(err); r.Offset > 0 && code != 0 && code != ftp.StatusNotAvailable {
			return nil, errNoRestart
		}
		if b.undescribed && codeOf(err) == ftp.StatusPageTypeUnknown { // "rclone serve ftp" has this code for a missing file
			return nil, errMissing()
		}
		return nil, err
	}
	if b.expected = info.Size; info.Size <= 0 {
		b.expected = b.conn.announced.size
	}
	return r, nil
}

// Read implements io.Reader. A server closes the data connection after a failure too: only its
// reply on the control connection says that the file has ended (RFC 959, section 5.4).
func (b *body) Read(p []byte) (int, error) {
	n, err := b.data.Read(p)
	b.at += int64(n)
	switch {
	case !errors.Is(err, io.EOF):
		return n, err
	case n > 0:
		return n, nil // the next read returns the error again
	}
	defer b.within(confirmTimeout)()
	if err := b.end(); err != nil {
		return 0, brokenOff(err)
	}
	if b.at < b.expected && !b.endsAt(b.at) {
		return 0, errcode.Errorf(errcode.Reset, "the transfer ended %d bytes before the size that the server reports", b.expected-b.at)
	}
	return 0, io.EOF
}

// endsAt reports whether the file ends before its reported size. A server also confirms a transfer
// that was cut on the way, so it is asked for the rest from the last byte on, which must be just that.
func (b *body) endsAt(size int64) bool {
	if size == 0 {
		return false
	}
	data, err := b.conn.retrieve(b.path, size-1)
	if err != nil {
		return false
	}
	_ = data.SetDeadline(time.Now().Add(confirmTimeout)) // reading fails too if this does
	n, err := io.ReadFull(data, make([]byte, 2))
	return b.conn.finish(data) == nil && n == 1 && errors.Is(err, io.ErrUnexpectedEOF)
}

// brokenOff returns the error for a transfer that the server has not confirmed.
func brokenOff(err error) error {
	if codeOf(err) == 0 {
		return fileserver.ConnectionLost(err)
	}
	return errcode.Errorf(errcode.Reset, "the server aborted the transfer: %s", replyOf(err))
}

// Stat implements fileserver.FileStream.
func (b *body) Stat() (fileserver.File, error) {
	defer b.within(confirmTimeout)()
	_ = b.end() // an aborted transfer is expected, and a lost connection fails the next command
	now, refusal, err := b.conn.stat(b.path)
	switch {
	case err != nil:
		return now, refused(fileserver.ConnectionLost(err))
	case now != b.info && codeOf(refusal)/100 == 4:
		return now, refused(refusal)
	}
	return now, nil
}

// within bounds the commands that follow, until the returned function is called.
func (b *body) within(timeout time.Duration) (done func()) {
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	release := b.conn.within(ctx)
	return func() {
		release()
		cancel()
	}
}

// end closes the data connection, and returns an error unless the server confirms the transfer.
func (b *body) end() error {
	if b.data == nil || b.ended {
		return nil
	}
	b.ended = true
	return b.conn.finish(b.data)
}

// Close implements io.Closer.
func (b *body) Close() error {
	if b.data != nil && !b.ended {
		b.ctx = context.WithoutCancel(b.ctx)
		done := b.within(closeTimeout)
		_ = b.end() // the transfer is given up
		done()
	}
	b.client.give(b.conn)
	return nil
}

// Abort implements network.Stream.
func (b *body) Abort() {
	if b.data != nil {
		_ = b.data.SetDeadline(time.Unix(1, 0)) // it fails where there is nothing to end
	}
}
