package send

import (
	"context"
	"io"
	"sync/atomic"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

const (
	// minBeforeReopen is the number of bytes that a source connection must deliver before breaking in order to be
	// reopened immediately, without interrupting the request to the destination.
	minBeforeReopen = 64 << 10
	// minRechecked is the minimum size at which a file read over HTTP is checked for changes afterward.
	minRechecked = 256 << 10
)

// ServerFile reads one version of a file on a server. It is safe for concurrent use.
type ServerFile struct {
	Backend backend.Opener
	// Request holds the URL, the credentials, and the expected size and validator.
	Request backend.Request
	// Run is the transfer's current run. It may already hold an open response for the whole file.
	Run *fetch.Run
	// Received is called with the number of bytes read.
	Received func(n int64)

	lost, failure atomic.Pointer[errcode.Error]
}

// SourceError wraps an error from a copy's source so that it cannot be mistaken for a destination error.
func SourceError(err error) *errcode.Error {
	e := *backend.AsError(err)
	if !e.Reason.ConcernsLogin() { // keep login reasons, which long-retry jobs wait on
		e.Reason = errcode.AtSource
	}
	e.Message = errcode.AboutSource(e.Message)
	return &e
}

// Lost implements [Source].
func (s *ServerFile) Lost() *errcode.Error { return s.lost.Load() }

// fail records a source server error, unless ctx is already done.
func (s *ServerFile) fail(ctx context.Context, err error) *errcode.Error {
	e := SourceError(err)
	switch {
	case ctx.Err() != nil:
	case e.Code.Class() == errcode.Restart, e.Code == errcode.OtherCopy, e.Code == errcode.Range:
		s.lost.Store(e)
	default:
		s.failure.Store(e)
	}
	copied := *e // writers modify the errors they return
	return &copied
}

// OpenRange implements [Source].
func (s *ServerFile) OpenRange(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	r := &serverRange{ctx: ctx, source: s, at: offset, end: offset + length}
	if length == 0 {
		return r, nil
	}
	if err := r.open(); err != nil {
		return nil, s.fail(ctx, err)
	}
	return r, nil
}

// open requests a range of the recorded version.
func (s *ServerFile) open(ctx context.Context, offset, length int64) (*backend.Response, error) {
	req := s.Request
	req.Offset = offset
	req.Length = length
	resp, err := s.Backend.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	switch change := req.Validator.Change(resp.Validator); {
	case change == errcode.SourceChanged, resp.Size >= 0 && resp.Size != req.Size:
		err = errcode.Errorf(errcode.SourceChanged, "content changed while it was being read")
	case change != "":
		err = errcode.Errorf(change, "ETag or encoding changed since the first response")
	case resp.Offset != offset || (offset == 0 && resp.Validator.Empty()):
		err = errcode.Errorf(errcode.RangeIgnored, "server did not send the requested range of the original version")
	default:
		return resp, nil
	}
	_ = resp.Body.Close() // nothing was read
	if content.IsPage(resp.ContentType) && resp.Validator.Empty() {
		return nil, content.PageError(resp.Redacted.StatusCode)
	}
	tiny := 0 <= resp.Size && resp.Size < min(req.Size, webpage.HeadSize)
	if resp.Validator.Empty() && tiny {
		return nil, content.MessageError()
	}
	return nil, err
}

// recheck returns an error if the file was modified while it was being read up to offset end. If the server rejects the
// check, as it does for a single-use link, the data is assumed to be valid.
func (s *ServerFile) recheck(ctx context.Context, end int64) error {
	last := end == s.Request.Size
	if place.SchemeOf(s.Request.URL).ReadsUnchecked() || s.Request.Validator.FromFileServer() {
		if last {
			return nil // SFTP and FTP backends check the version themselves at the end of a file
		}
		return s.checkVersion(ctx, end-1, 0)
	}
	// Every HTTP response identifies its version, so the next range request detects a change. Only the last range needs
	// an extra request.
	if !last || end < minRechecked {
		return nil
	}
	return s.checkVersion(ctx, end-1, 1)
}

// checkVersion requests a range, and fails only if the response shows that the file has changed.
func (s *ServerFile) checkVersion(ctx context.Context, offset, length int64) error {
	resp, err := s.open(ctx, offset, length)
	if err == nil {
		_, _ = io.Copy(io.Discard, resp.Body) // drain so that the connection can be reused
		_ = resp.Body.Close()
		return nil
	}
	// If Last-Modified is unchanged, a different ETag only means that a different server behind the
	// same host name has responded.
	code := backend.AsError(err).Code
	mayHaveChanged := code == errcode.OtherCopy && s.Request.Validator.LastModified == ""
	if code == errcode.SourceChanged || mayHaveChanged {
		return err
	}
	return nil
}

// serverRange reads the byte range [at, end) of a file on a server.
type serverRange struct {
	ctx     context.Context
	source  *ServerFile
	at, end int64
	// body is nil between responses. opened is the offset of its first byte.
	body   io.ReadCloser
	opened int64
	err    error
}

func (r *serverRange) open() error {
	r.opened = r.at
	if r.at == 0 {
		if kept := r.source.Run.Take(); kept != nil {
			r.body = kept.Body
			return nil
		}
	}
	resp, err := r.source.open(r.ctx, r.at, r.end-r.at)
	if err == nil {
		r.body = resp.Body
	}
	return err
}

func (r *serverRange) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 && r.err == nil {
		if r.at == r.end {
			return 0, io.EOF
		}
		if n, err = r.read(p[:min(int64(len(p)), r.end-r.at)]); err != nil {
			n = 0
			r.err = r.source.fail(r.ctx, err)
		}
	}
	return n, r.err
}

// read reads from the current response, sending a new request first if none is open.
func (r *serverRange) read(p []byte) (int, error) {
	if r.body == nil {
		if err := r.open(); err != nil {
			return 0, err
		}
	}
	n, err := r.body.Read(p)
	r.source.Received(int64(n))
	ended := err == io.EOF //nolint:errorlint // the errors of a broken connection may wrap io.EOF
	if err != nil && !ended {
		n = 0 // the error may apply to these bytes
	}
	r.at += int64(n)
	switch {
	case r.at == r.end:
		_ = r.Close()
		return n, r.source.recheck(r.ctx, r.end)
	case err == nil:
		return n, nil
	}
	_ = r.Close()
	switch {
	case ended && r.at > r.opened: // a server may send less than the requested range
		return n, nil
	case ended:
		return 0, errcode.Errorf(errcode.Reset, "response ended %d bytes early", r.end-r.at)
	case backend.AsError(err).Code.Class() == errcode.Transient && r.at-r.opened >= minBeforeReopen && r.ctx.Err() == nil:
		return 0, nil
	}
	return 0, err
}

// Close implements io.Closer.
func (r *serverRange) Close() error {
	if r.body != nil {
		_ = r.body.Close() // read-only, so the error is irrelevant
		r.body = nil
	}
	return nil
}
