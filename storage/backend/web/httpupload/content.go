package httpupload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"net/http"
	"net/url"
	"sync"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// sending is the request body for a single upload request. Once it is closed, it no longer reads from the source, even
// if net/http keeps calling Read.
type sending struct {
	mu   sync.Mutex
	body io.ReadCloser // nil if there is no body or after Close
	// size is the length of the body, and left is the number of unread bytes.
	left, size int64
	err        *errcode.Error
}

// Read implements io.Reader. It returns io.EOF after the declared length, even if the content is longer.
func (s *sending) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.body == nil:
		return 0, http.ErrBodyReadAfterClose
	case s.left == 0:
		return 0, io.EOF
	}
	n, err := s.body.Read(p[:min(int64(len(p)), s.left)])
	s.left -= int64(n)
	isComplete := errors.Is(err, io.EOF) && s.left == 0
	switch {
	case err == nil || isComplete:
		return n, nil
	case errors.Is(err, io.EOF):
		err = errcode.Errorf(errcode.SourceChanged, "content ended %d bytes early", s.left)
	}
	s.err = upload.ContentError(err)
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

// failed returns the failure for a request that got no response.
func (s *sending) failed(x *network.Exchange, err error, target *url.URL) *upload.Failure {
	read, _, e := s.state()
	f := &upload.Failure{Err: e, Unknown: x.Wrote(), Sent: read > 0}
	if e == nil || context.Cause(x.Context) != nil {
		f.Err = network.OpenError(x.Explain(err), target)
		f.Err.Op = "send"
	}
	return f
}

// chunkSize returns the preferred number of bytes per request, before any server limits are applied. The own argument
// is the protocol's default.
func chunkSize(d *upload.Upload, own int64) int64 {
	if d.PartSize > 0 {
		return d.PartSize
	}
	return own
}

// hashRange hashes n bytes of the content, starting at offset.
func hashRange(ctx context.Context, d *upload.Upload, h hash.Hash, offset, n int64) ([]byte, *upload.Failure) {
	err := func() error {
		r, err := d.Body(ctx, offset, n)()
		if err != nil {
			return err
		}
		_, err = io.CopyN(h, r, n)
		return errors.Join(err, r.Close())
	}()
	if err != nil {
		return nil, &upload.Failure{Err: upload.ContentError(err)}
	}
	return h.Sum(nil), nil
}

// contentStartsWith reports whether the content begins with prefix, which is not longer than the content.
func contentStartsWith(ctx context.Context, d *upload.Upload, prefix []byte) (bool, *upload.Failure) {
	r, err := d.Reread(ctx, 0, int64(len(prefix)))
	if err != nil {
		return false, &upload.Failure{Err: upload.ContentError(err)}
	}
	own, err := io.ReadAll(r)
	if err := errors.Join(err, r.Close()); err != nil {
		return false, &upload.Failure{Err: upload.ContentError(err)}
	}
	return bytes.Equal(own, prefix), nil
}

// rangeSHA256 returns the SHA-256 of the n bytes at offset. It reads them unless they are the whole content and its sum
// is known.
func rangeSHA256(ctx context.Context, d *upload.Upload, offset, n int64) ([]byte, *upload.Failure) {
	if isWhole := offset == 0 && n == d.Size; isWhole && d.SHA256 != "" {
		if sum, err := hex.DecodeString(d.SHA256); err == nil {
			return sum, nil
		}
	}
	return hashRange(ctx, d, sha256.New(), offset, n)
}

// mediaType returns the media type set by the user, falling back to the known type of the content.
func mediaType(d *upload.Upload) string {
	for _, h := range d.Headers {
		if http.CanonicalHeaderKey(h.Name) == "Content-Type" {
			return h.Value
		}
	}
	return d.ContentType
}

// setDigests sets Content-Digest and Repr-Digest for the whole content (RFC 9530). They are equal
// because no content encoding is applied.
func setDigests(d *upload.Upload, h http.Header) {
	if !d.Outgoing.DigestHeaders {
		return
	}
	if sum, err := hex.DecodeString(d.SHA256); err == nil && len(sum) > 0 {
		value := digestField(sum)
		h.Set("Content-Digest", value)
		h.Set("Repr-Digest", value)
	}
}
