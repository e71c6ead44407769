package web

import (
	"context"
	"io"
	"net/http"
	"slices"

	"github.com/cespare/xxhash/v2"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// maxReread is the number of bytes that may be read a second time in order to continue a response over HTTP/1.1. Beyond
// that, it is cheaper to fail and resume.
const maxReread = 8 << 20

// isSmallRead reports whether a request may use HTTP/2: it is a lookup, a listing, or for a whole file that is not known
// to be large.
func isSmallRead(req *backend.Request, h *hop) bool {
	if !place.SchemeNamed(h.url.Scheme).TLS {
		return false
	}
	if h.method == http.MethodGet {
		return req.Offset == 0 && req.Length < 0 && max(req.Size, req.KnownSize) <= network.SmallResponse
	}
	return h.method == http.MethodHead || h.method == "PROPFIND"
}

// fallbackBody is the body of an HTTP/2 response. If its stream is lost, it continues with the response to the same
// request over HTTP/1.1. That response must begin with the bytes read so far, so versions are never mixed, even without
// a validator.
type fallbackBody struct {
	first  io.ReadCloser
	stream *network.Exchange
	// reopen returns the body of a second response, or nil if it is not the same. cancel closes that body.
	reopen func() io.Reader
	cancel context.CancelFunc
	second io.Reader
	// read and hash describe the bytes that came from first. err is the error that ended it.
	read int64
	hash *xxhash.Digest
	err  error
}

// withFallback returns the body of r, which x has received over HTTP/2, as a [fallbackBody].
func (c *Client) withFallback(ctx context.Context, req backend.Request, h hop, x *network.Exchange, r *backend.Response) io.ReadCloser {
	ctx, cancel := context.WithCancel(ctx)
	length := r.Length
	reopen := func() io.Reader {
		again, err := c.sendWithLogin(ctx, &req, &h, false)
		if err != nil {
			return nil
		}
		if !again.Delimited() || !isSameResponse(x.Response, again.Response) {
			again.Discard()
			return nil
		}
		body := again.Body(length, *c.config)
		context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = body.Close() }))
		return body
	}
	return &fallbackBody{first: r.Body, stream: x, reopen: reopen, cancel: cancel, hash: xxhash.New()}
}

// isSameResponse reports whether two responses describe the same bytes of the same version. Responses with trailers
// never do, because only the trailer of the first would be verified.
func isSameResponse(a, b *http.Response) bool {
	differs := func(name string) bool { return a.Header.Get(name) != b.Header.Get(name) }
	if slices.ContainsFunc([]string{"Etag", "Last-Modified", "Content-Range", "Content-Encoding"}, differs) {
		return false
	}
	return a.StatusCode == b.StatusCode && a.ContentLength == b.ContentLength && len(a.Trailer) == 0
}

// Read implements io.Reader.
func (b *fallbackBody) Read(p []byte) (int, error) {
	if b.second != nil {
		return b.second.Read(p)
	}
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.first.Read(p)
	b.read += int64(n)
	if b.read > maxReread {
		return n, err
	}
	_, _ = b.hash.Write(p[:n]) // hashes never fail
	if err != nil && b.stream.StreamLost() && b.fallBack() {
		return n, nil
	}
	b.err = err
	return n, err
}

// fallBack opens the second response and skips the bytes that were already read. It reports whether they are the same.
func (b *fallbackBody) fallBack() bool {
	_ = b.first.Close()
	second := b.reopen()
	if second == nil {
		return false
	}
	hash := xxhash.New()
	if _, err := io.CopyN(hash, second, b.read); err != nil || hash.Sum64() != b.hash.Sum64() {
		b.cancel()
		return false
	}
	b.second = second
	return true
}

// Close implements io.Closer.
func (b *fallbackBody) Close() error {
	b.cancel()
	return b.first.Close()
}
