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

// acceptedEncoding returns the Accept-Encoding to send in place of the user's. Headers copied from a browser list every
// encoding it supports, so an encoding is requested only if the file is meant to be compressed.
func acceptedEncoding(req *backend.Request, given string) string {
	named := content.EncodingOfName(place.FileName(req.URL))
	switch {
	case named != "" && given == named: // otherwise Google Cloud Storage would decompress the archive
		return named
	case named == "" && req.KeptEncoding != "" && strings.Contains(given, req.KeptEncoding):
		return req.KeptEncoding
	}
	return "identity"
}

// decode returns r or, if the server applied an unrequested compression, a response with the decompressed file. A
// decompressed response has no size or range support, because ranges, sizes and digests refer to the compressed bytes.
func (c *Client) decode(ctx context.Context, req backend.Request, first hop, r *backend.Response) (*backend.Response, error) {
	extra := r.Redacted.ExtraEncoding(r.Validator.Encoding, req.URL, req.KeptEncoding)
	if extra == "" {
		return r, nil
	}
	if err := measure(r, req.KnownSize); err != nil {
		_ = r.Body.Close() // the read already failed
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
		_ = r.Body.Close() // too large to measure in memory
		return c.openByRange(ctx, req, first)
	case extra != "gzip" && req.Method != http.MethodHead:
		_ = r.Body.Close() // discard the response
		return nil, &errcode.Error{
			Code:    errcode.Encoded,
			Op:      "open",
			Subject: first.url.Host,
			Message: "server sends the file only with Content-Encoding " + extra + ", which is not supported",
		}
	case r.Length != r.Size && !req.Whole:
		_ = r.Body.Close() // a partial response cannot be decompressed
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

// isStoredCompressed reports whether the file is stored compressed on the server, as map tiles often are, by comparing
// the response size with the known file size. Such a file must not be decompressed, or the local copy would differ from
// the server's listing on every sync.
func isStoredCompressed(req *backend.Request, r *backend.Response) bool {
	// Apache's index pages round sizes, but its ETags start with the exact size.
	isTagged := req.Listed && strings.HasPrefix(r.Validator.ETag, fmt.Sprintf(`"%x-`, r.Size))
	isStoredSize := r.Size == req.KnownSize || isTagged
	return r.Size > 0 && isStoredSize
}

// hasSizeInNginxTag reports whether the ETag ends with the response size, as nginx ETags do for static files. A file
// compressed on the fly has a weak ETag or one with a different size.
func hasSizeInNginxTag(r *backend.Response) bool {
	tag := r.Validator.ETag
	return r.Size > 0 && strings.HasPrefix(tag, `"`) && strings.HasSuffix(tag, fmt.Sprintf(`-%x"`, r.Size))
}

// isOwnTag reports whether an nginx ETag is known to belong to the requested file rather than to its .gz sibling. With
// "gzip_static always", nginx answers a request for a.css with the content and ETag of a.css.gz, and we must not store
// those compressed bytes as a.css.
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
	_ = r.Body.Close() // a HEAD response has no body
	return r.Validator.ETag != tag
}

// maxMeasured is the size in bytes of the largest response that measure checks. The limit is needed because the body is
// buffered in memory.
const maxMeasured = 1 << 20

// measure checks whether a response without Content-Length has the expected size, by reading its body into memory, and
// if so sets the size in r. This is needed because Go's file server omits the length when it sends a Content-Encoding.
// The whole body remains readable afterwards.
func measure(r *backend.Response, expected int64) error {
	measurable := 0 < expected && expected <= maxMeasured
	if r.Size >= 0 || !measurable {
		return nil
	}
	start, err := io.ReadAll(io.LimitReader(r.Body, expected+1))
	r.Body = backend.ReadCloser{Reader: io.MultiReader(bytes.NewReader(start), r.Body), Closer: r.Body}
	if int64(len(start)) == expected {
		r.Size = expected
		r.Length = expected
	}
	return err
}

// openByRange requests the whole file as a range, which forces the server to report its size. If that differs from the
// known size, the file is requested again and decompressed.
func (c *Client) openByRange(ctx context.Context, req backend.Request, first hop) (*backend.Response, error) {
	ranged := req
	ranged.Whole = false
	ranged.KeptEncoding = content.AnyEncoding
	if r, err := c.OpenObserved(ctx, ranged, first.observe); err == nil {
		if r.Size == req.KnownSize && r.Length == r.Size {
			return r, nil
		}
		_ = r.Body.Close() // discard the response
	}
	req.KnownSize = 0
	return c.OpenObserved(ctx, req, first.observe)
}

// gzipMagic is the magic number at the start of gzip data.
const gzipMagic = "\x1f\x8b"

// gzipBody decompresses a body. A body that is labeled as gzip but is not compressed is passed through.
type gzipBody struct {
	io.Closer
	// decoded returns the decompressing reader. It blocks until the first bytes arrive, so only Read calls it.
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

// gunzip returns the decompressed body, or the body itself if it does not start with gzipMagic.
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
