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
// to be large. It must be safe to repeat, because a stream can be lost through no fault of its own.
func isSmallRead(req *backend.Request, h *hop) bool {
	isSmallFile := req.Offset == 0 && req.Length < 0 && max(req.Size, req.KnownSize) <= network.SmallResponse
	isSmall := isSmallFile || h.method != http.MethodGet
	return isSmall && place.SchemeNamed(h.url.Scheme).TLS && isRepeatable(req, h)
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
	// read and hash describe the bytes that came from first.
	read int64
	hash *xxhash.Digest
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
	n, err := b.first.Read(p)
	b.read += int64(n)
	if b.read > maxReread {
		return n, err
	}
	_, _ = b.hash.Write(p[:n]) // hashes never fail
	if err != nil && b.stream.StreamLost() && b.fallBack() {
		return n, nil
	}
	return n, err
}

// fallBack opens the second response and skips the bytes that were already read. It reports whether they are the same.
// If not, it prevents further attempts, and the first body keeps returning its error.
func (b *fallbackBody) fallBack() bool {
	_ = b.first.Close()
	if second := b.reopen(); second != nil {
		hash := xxhash.New()
		if _, err := io.CopyN(hash, second, b.read); err == nil && hash.Sum64() == b.hash.Sum64() {
			b.second = second
			return true
		}
	}
	b.cancel()
	return false
}

// Close implements io.Closer.
func (b *fallbackBody) Close() error {
	b.cancel()
	return b.first.Close()
}
