package ftp

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
)

const (
	// confirmTimeout is how long a server may take to confirm a complete transfer. closeTimeout is
	// how long it may take to acknowledge an aborted transfer.
	confirmTimeout = 20 * time.Second
	closeTimeout   = 5 * time.Second
)

// body reads a file, starting at an offset. It implements fileserver.FileStream.
type body struct {
	// ctx applies to all reads.
	ctx    context.Context
	client *Client
	conn   *conn
	path   string
	info   fileserver.File
	// undescribed is the "file unavailable" error that the server returned for SIZE or MDTM, if any.
	undescribed error
	// data is the data connection, or nil if no content was requested. ended is set once it is closed.
	data  *dataConn
	ended bool
	// from is the offset of the first byte, and at is the offset of the next byte.
	from, at int64
	// expected is the size of the file according to the caller, the reply to SIZE or the reply to RETR.
	expected int64
}

// describe requests the file's size and modification time. If the server reports neither, describe changes to the
// file's folder and retries, because some servers accept only bare file names. (curl and wget always change folder
// first.)
func (b *body) describe() (info fileserver.File, refusal, err error) {
	info, refusal, err = b.conn.stat(b.path)
	folder, name := path.Split(b.path)
	if err != nil || folder == "" || name == "" {
		return info, refusal, err
	}
	if info != fileserver.UnknownFile {
		b.conn.quirks.takesPaths.Store(true)
		return info, refusal, nil
	}
	surelyMissing := saysMissing(refusal) && b.conn.quirks.takesPaths.Load()
	if !isPermanent(refusal) || surelyMissing {
		return info, refusal, nil
	}
	if folder != "/" {
		folder = strings.TrimSuffix(folder, "/")
	}
	if err := b.conn.enter(folder); err != nil {
		b.conn.leave()
		if isRefusal(err) && !b.conn.away {
			return info, refusal, nil // the full path may still work
		}
		return info, refusal, err
	}
	b.path = name
	return b.conn.stat(name)
}

// begin starts downloading the range in req, or the whole file if restart is false.
func (b *body) begin(req backend.Request, restart bool) (*backend.Response, error) {
	info := fileserver.UnknownFile
	var refusal, err error
	isSmall := req.KnownSize > 0 && req.KnownSize <= backend.SmallFile
	findsPath := b.conn.quirks.takesPaths.Load() || !strings.Contains(b.path, "/")
	skipsLookup := req.Unversioned && isSmall && findsPath
	if !skipsLookup {
		if info, refusal, err = b.describe(); err != nil {
			return nil, err
		}
	}
	// If the server rejects SIZE and MDTM for a file whose size it reported earlier, the file was removed. Otherwise
	// try RETR anyway, because some servers reply 550 to SIZE even for files that can be downloaded.
	if code := codeOf(refusal); info == fileserver.UnknownFile && refusesFile(code) {
		if code == codeFileUnavailable && req.Size >= 0 {
			return nil, refusal
		}
		b.undescribed = refusal
	}
	r, e := info.Announce(req)
	if e != nil {
		return nil, e
	}
	b.info = info
	if req.DescribesOnly() {
		return r, nil
	}
	if !restart && r.Offset > 0 {
		r.Offset = 0
		r.Length = info.Size
		r.Ranges = false
	}
	b.from = r.Offset
	b.at = r.Offset
	if b.data, err = b.conn.transfer("RETR", b.path, r.Offset); err != nil {
		if b.undescribed != nil && codeOf(err) == codePageTypeUnknown { // "rclone serve ftp" uses this code for a missing file
			return nil, errMissing(err)
		}
		return nil, err
	}
	switch {
	case skipsLookup:
		b.expected = req.KnownSize
	case info.Size > 0:
		b.expected = info.Size
	default:
		b.expected = b.data.accepted.announced()
	}
	return r, nil
}

// Read implements io.Reader. A server also closes the data connection after a failure, so only its
// reply on the control connection confirms the end of the file (RFC 959, section 5.4).
func (b *body) Read(p []byte) (int, error) {
	n, err := b.data.Read(p)
	b.at += int64(n)
	switch {
	case err == nil, n > 0:
		return n, nil // the next read returns the error again
	case !errors.Is(err, io.EOF):
		return 0, b.explain(err)
	}
	defer b.within(confirmTimeout)()
	if err := b.end(); err != nil {
		return 0, aborted(err, b.at > b.from)
	}
	if b.at < b.expected && !b.endsAt(b.at) {
		return 0, errcode.Errorf(errcode.Reset, "transfer ended %d bytes short of the reported size", b.expected-b.at)
	}
	return 0, io.EOF
}

// endsAt reports whether the file really ends at size, which is less than its reported size. Servers report success
// even for transfers that were truncated in transit, so endsAt requests the file again starting at offset size-1 and
// expects exactly one byte.
func (b *body) endsAt(size int64) bool {
	if size == 0 {
		return false
	}
	data, err := b.conn.transfer("RETR", b.path, size-1)
	if err != nil {
		return false
	}
	_ = data.SetDeadline(time.Now().Add(confirmTimeout)) // if this fails, so does the read
	n, err := io.ReadFull(data, make([]byte, 2))
	_, unconfirmed := b.conn.finish(data)
	return unconfirmed == nil && n == 1 && errors.Is(err, io.ErrUnexpectedEOF)
}

// explain returns the server's reason for a broken data connection or, if it gives none, the original error.
func (b *body) explain(broken error) error {
	if errors.Is(broken, os.ErrDeadlineExceeded) { // the read was aborted locally
		return broken
	}
	defer b.within(closeTimeout)()
	if err := b.end(); codeOf(err) != 0 {
		return aborted(err, b.at > b.from)
	}
	return broken
}

// Stat implements fileserver.FileStream.
func (b *body) Stat() (fileserver.File, error) {
	defer b.within(confirmTimeout)()
	_ = b.end() // an abort error is expected; a lost connection fails the next command
	now, refusal, err := b.conn.stat(b.path)
	switch {
	case err != nil:
		return now, refused(err)
	case now != b.info && codeOf(refusal)/100 == transientFailure:
		return now, refused(refusal)
	}
	return now, nil
}

// within applies a timeout to the commands that are sent until the returned function is called.
func (b *body) within(timeout time.Duration) (done func()) { return b.conn.withinTime(b.ctx, timeout) }

// end closes the data connection, and returns an error unless the server confirms the transfer.
func (b *body) end() error {
	if b.data == nil || b.ended {
		return nil
	}
	b.ended = true
	_, err := b.conn.finish(b.data)
	return err
}

// Close implements io.Closer.
func (b *body) Close() error {
	ctx := context.WithoutCancel(b.ctx)
	if b.data != nil && !b.ended {
		done := b.conn.withinTime(ctx, closeTimeout)
		_ = b.end() // the transfer is being abandoned
		done()
	}
	b.client.release(ctx, b.conn)
	return nil
}

// Abort implements network.Stream.
func (b *body) Abort(cause error) {
	if b.data != nil {
		network.ReportError(b.conn.wire, cause)
		_ = b.data.SetDeadline(time.Unix(1, 0)) // fails only if already closed
	}
}
