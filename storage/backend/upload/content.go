package upload

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"net/http"
	"net/url"
	"sync"

	"godwit/internal/network"
	"godwit/transfer/errcode"
)

// sending is the body of one upload request, which net/http reads. After it is closed the content
// is not read again, even if net/http keeps calling Read.
type sending struct {
	mu   sync.Mutex
	body io.ReadCloser // nil: there is none, or it is closed
	// size is the length of the body, and left is the number of unread bytes.
	left, size int64
	err        *errcode.Error
}

// Read implements io.Reader. It ends after the announced length even if the content is longer.
func (s *sending) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.body == nil:
		return 0, http.ErrBodyReadAfterClose
	case s.left == 0:
		return 0, io.EOF
	}
	if int64(len(p)) > s.left {
		p = p[:s.left]
	}
	n, err := s.body.Read(p)
	s.left -= int64(n)
	switch {
	case err == nil || errors.Is(err, io.EOF) && s.left == 0:
		return n, nil
	case errors.Is(err, io.EOF):
		err = errcode.Errorf(errcode.SourceChanged, "the content ended %d bytes early", s.left)
	}
	s.err = ContentError(err)
	return n, s.err
}

// Close implements io.Closer.
func (s *sending) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.body == nil {
		return nil
	}
	err := s.body.Close()
	s.body = nil
	return err
}

// state returns how many bytes were read, how many are left, and the read error, if any.
func (s *sending) state() (read, left int64, err *errcode.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size - s.left, s.left, s.err
}

// ContentError returns err if it has a code, and otherwise the error for content that cannot be read.
func ContentError(err error) *errcode.Error {
	var e *errcode.Error
	if errors.As(err, &e) {
		return e
	}
	return &errcode.Error{Code: errcode.StoreUnavailable, Op: "read source", Message: "the content cannot be read", Err: err}
}

// failed returns the failure for a request that got no response.
func (s *sending) failed(x *network.Exchange, err error, target *url.URL) *Failure {
	read, _, e := s.state()
	f := &Failure{Err: e, Unknown: x.Wrote(), Sent: read > 0}
	if e == nil || context.Cause(x.Context) != nil {
		f.Err = network.OpenError(x.Explain(err), target)
		f.Err.Op = "send"
	}
	return f
}

// Stopping returns the failure for an upload that must not begin another request.
func Stopping() *Failure {
	return &Failure{Err: errcode.Errorf(errcode.ShuttingDown, "this node sends nothing more")}
}

// Crashed is the failure of an upload that has panicked; err is from package panics.
func Crashed(err error) *Failure {
	return &Failure{Err: &errcode.Error{Code: errcode.Internal, Op: "send", Message: "the upload has crashed", Err: err}}
}

// Ending reports whether the upload must not begin another request with content.
func (d *Upload) Ending() bool { return d.Finishing != nil && d.Finishing() }

// Chunk returns the preferred size of one request, before server limits apply. own is the
// protocol's default size.
func (d *Upload) Chunk(own int64) int64 {
	if d.PartSize > 0 {
		return d.PartSize
	}
	return own
}

// Body returns a function that opens n bytes of the content, starting at offset. The function may
// be called repeatedly.
func (d *Upload) Body(ctx context.Context, offset, n int64) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) {
		if n == 0 {
			return http.NoBody, nil
		}
		return d.Open(ctx, offset, n)
	}
}

// Sum hashes n bytes of the content, starting at offset.
func (d *Upload) Sum(ctx context.Context, h hash.Hash, offset, n int64) ([]byte, *Failure) {
	err := func() error {
		r, err := d.Body(ctx, offset, n)()
		if err != nil {
			return err
		}
		_, err = io.CopyN(h, r, n)
		return errors.Join(err, r.Close())
	}()
	if err != nil {
		return nil, &Failure{Err: ContentError(err)}
	}
	return h.Sum(nil), nil
}

// StartsWith reports whether the content begins with prefix, which is not longer than the content.
func (d *Upload) StartsWith(ctx context.Context, prefix []byte) (bool, *Failure) {
	r, err := d.Reread(ctx, 0, int64(len(prefix)))
	if err != nil {
		return false, &Failure{Err: ContentError(err)}
	}
	own, err := io.ReadAll(r)
	if err := errors.Join(err, r.Close()); err != nil {
		return false, &Failure{Err: ContentError(err)}
	}
	return bytes.Equal(own, prefix), nil
}

// WholeSum returns the SHA-256 of the content, if the sum is known and the n bytes at offset are
// the whole content.
func (d *Upload) WholeSum(offset, n int64) ([]byte, bool) {
	if offset != 0 || n != d.Size || d.SHA256 == "" {
		return nil, false
	}
	sum, err := hex.DecodeString(d.SHA256)
	return sum, err == nil
}

// MediaType returns the media type that the user has set, or else the known type of the content.
func (d *Upload) MediaType() string {
	for _, h := range d.Headers {
		if http.CanonicalHeaderKey(h.Name) == "Content-Type" {
			return h.Value
		}
	}
	return d.ContentType
}

// SetDigests sets Content-Digest and Repr-Digest for the whole content (RFC 9530). They are equal
// because no content encoding is applied.
func (d *Upload) SetDigests(h http.Header) {
	if !d.Outgoing.DigestHeaders {
		return
	}
	if sum, err := hex.DecodeString(d.SHA256); err == nil && len(sum) > 0 {
		value := "sha-256=:" + base64.StdEncoding.EncodeToString(sum) + ":"
		h.Set("Content-Digest", value)
		h.Set("Repr-Digest", value)
	}
}
