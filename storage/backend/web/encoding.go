package web

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// acceptedEncoding returns the Accept-Encoding that is sent in place of the user's. A browser lists all
// that it can decode, so a coding is requested only for a file that is meant to be compressed.
func acceptedEncoding(req *backend.Request, given string) string {
	named := content.EncodingOfName(place.FileName(req.URL))
	switch {
	case named != "" && given == named: // Google's storage would decompress the archive
		return named
	case named == "" && req.KeptEncoding != "" && strings.Contains(given, req.KeptEncoding):
		return req.KeptEncoding
	}
	return "identity"
}

// decode returns r, or a response with the file itself if the server has compressed it unasked. Ranges, sizes and
// digests refer to the compressed bytes, so such a response has none.
func (c *Client) decode(ctx context.Context, req backend.Request, first hop, r *backend.Response) (*backend.Response, error) {
	extra := r.Redacted.ExtraEncoding(r.Validator.Encoding, req.URL, req.KeptEncoding)
	if extra == "" {
		return r, nil
	}
	if err := measure(r, req.KnownSize); err != nil {
		_ = r.Body.Close() // it has failed
		return nil, err
	}
	switch {
	case isStoredCompressed(&req, r):
		return r, nil
	case req.Listed && hasSizeInNginxTag(r):
		_ = r.Body.Close() // the host may allow only one request at a time
		req.Listed = false
		if c.isOwnTag(ctx, &req, r.Validator.ETag) {
			req.KnownSize = r.Size
		}
		return c.OpenObserved(ctx, req, first.observe)
	case r.Size < 0 && req.KnownSize > maxMeasured && req.Whole && req.Method == http.MethodGet:
		_ = r.Body.Close() // it is too large to be measured
		return c.openByRange(ctx, req, first)
	case extra != "gzip" && req.Method != http.MethodHead:
		_ = r.Body.Close() // the content is of no use
		return nil, &errcode.Error{
			Code:    errcode.Encoded,
			Op:      "open",
			Subject: first.url.Host,
			Message: "server sends the file only with Content-Encoding " + extra + ", which is not supported",
		}
	case r.Length != r.Size && !req.Whole:
		_ = r.Body.Close() // a part cannot be decoded
		req.Whole = true
		return c.OpenObserved(ctx, req, first.observe)
	}
	body := bufio.NewReader(r.Body)
	r.Body = &gzipBody{Closer: r.Body, decoded: sync.OnceValues(func() (io.Reader, error) { return gunzip(body) })}
	r.Validator.Encoding = ""
	r.Size = content.UnknownSize
	r.Length = content.UnknownSize
	r.Ranges = false
	r.Decoded = true
	return r, nil
}

// isStoredCompressed reports whether a compressed response has the size of the file on the server, as map tiles do.
// A mirror of their decoded content would differ from the listing in every run.
func isStoredCompressed(req *backend.Request, r *backend.Response) bool {
	// Apache's index pages round the sizes, but its entity tags begin with the exact one.
	isTagged := req.Listed && strings.HasPrefix(r.Validator.ETag, fmt.Sprintf(`"%x-`, r.Size))
	return r.Size > 0 && (r.Size == req.KnownSize || isTagged)
}

// hasSizeInNginxTag reports whether the entity tag ends in the size of the response, as nginx's does for a file on its
// disk. A file that is compressed on its way has a weak tag, or one with another size.
func hasSizeInNginxTag(r *backend.Response) bool {
	tag := r.Validator.ETag
	return r.Size > 0 && strings.HasPrefix(tag, `"`) && strings.HasSuffix(tag, fmt.Sprintf(`-%x"`, r.Size))
}

// isOwnTag reports whether nginx's entity tag is known to describe the requested file. With "gzip_static always", the
// response for a.css is the file a.css.gz with its tag, and the mirror would get compressed bytes under the plain name.
func (c *Client) isOwnTag(ctx context.Context, req *backend.Request, tag string) bool {
	file, query, hasQuery := strings.Cut(req.URL, "?")
	archive := backend.Request{
		URL:     file + ".gz",
		Method:  http.MethodHead,
		Headers: req.Headers,
		Home:    req.Home,
		Network: req.Network,
		Length:  content.UnknownSize,
		Size:    content.UnknownSize,
	}
	if hasQuery {
		archive.URL += "?" + query
	}
	r, err := c.OpenObserved(ctx, archive, nil)
	if err != nil {
		return backend.AsError(err).Status == http.StatusNotFound
	}
	_ = r.Body.Close() // it is empty
	return r.Validator.ETag != tag
}

// maxMeasured is the largest size in bytes that measure confirms, because it holds the body in memory.
const maxMeasured = 1 << 20

// measure gives a response without a length the size that is expected, if its body has that size. Go's file server
// sends no length together with a Content-Encoding. The body still delivers all its bytes afterwards.
func measure(r *backend.Response, expected int64) error {
	if r.Size >= 0 || expected <= 0 || expected > maxMeasured {
		return nil
	}
	start, err := io.ReadAll(io.LimitReader(r.Body, expected+1))
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), r.Body), r.Body}
	if int64(len(start)) == expected {
		r.Size = expected
		r.Length = expected
	}
	return err
}

// openByRange requests a whole file as a range, whose response must tell its size. Unless that is the known size, the
// file is requested once more, and decoded.
func (c *Client) openByRange(ctx context.Context, req backend.Request, first hop) (*backend.Response, error) {
	ranged := req
	ranged.Whole = false
	ranged.KeptEncoding = content.AnyEncoding
	if r, err := c.OpenObserved(ctx, ranged, first.observe); err == nil {
		if r.Size == req.KnownSize && r.Length == r.Size {
			return r, nil
		}
		_ = r.Body.Close() // the content is of no use
	}
	req.KnownSize = 0
	return c.OpenObserved(ctx, req, first.observe)
}

// gzipMagic is how gzip data begins.
const gzipMagic = "\x1f\x8b"

// gzipBody decompresses a body, unless the server has only labeled it as gzip.
type gzipBody struct {
	io.Closer
	// decoded returns the reader of the content. It waits for the first bytes, so only Read calls it.
	decoded func() (io.Reader, error)
}

// Read implements io.Reader.
func (b *gzipBody) Read(p []byte) (n int, err error) {
	decoded, err := b.decoded()
	if err == nil {
		n, err = decoded.Read(p)
	}
	if _, coded := errors.AsType[*errcode.Error](err); coded || err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	return n, errcode.Errorf(errcode.Reset, "compressed response is corrupt or truncated")
}

// gunzip returns the decompressed body, or the body itself if it does not begin like gzip.
func gunzip(body *bufio.Reader) (io.Reader, error) {
	start, err := body.Peek(len(gzipMagic))
	if err != nil && err != io.EOF { //nolint:errorlint // the error of a broken connection may wrap io.EOF
		return nil, err
	}
	if string(start) != gzipMagic {
		return body, nil
	}
	return gzip.NewReader(body)
}
