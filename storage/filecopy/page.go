package filecopy

import (
	"context"
	"errors"
	"io"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// PageCheck holds the information that [webpage.Judge] needs to decide whether a server sent a web page instead of the
// requested file.
type PageCheck struct {
	// Spec describes the copy. Spec.Source is the URL that was requested.
	Spec *request.Spec
	// Listing is the file's information from its folder listing, if it was listed.
	Listing webpage.Listing
	// Previous describes the file that the copy would replace; see [ReadPrevious]. It is called only if the result
	// depends on it.
	Previous func(context.Context) (webpage.Previous, error)
}

// Judge returns a refusal if the response is a web page or error message rather than the requested file. It returns an
// error only if reading the body or calling c.Previous fails. It does not consume the body.
func (c PageCheck) Judge(ctx context.Context, resp *backend.Response) (refusal *errcode.Error, _ error) {
	encoding := resp.Validator.Encoding
	readable := encoding == "" || encoding == "gzip"
	if !readable || resp.Offset != 0 || resp.Stored || !webpage.Applies(c.Spec, resp.ContentType) {
		return nil, nil
	}
	head, err := peek(resp, webpage.NeedsWholeHead(resp.Redacted))
	if err != nil {
		return nil, err
	}
	response := webpage.Content{
		Type:     resp.ContentType,
		Head:     head,
		Listing:  c.Listing,
		Size:     resp.Size,
		Encoded:  encoding != "",
		Moved:    resp.Moved,
		Redacted: resp.Redacted,
	}
	result, finding := webpage.Judge(c.Spec, response, nil)
	if result == webpage.NeedsPrevious {
		previous, err := c.Previous(ctx)
		if err != nil {
			return nil, err
		}
		if encoding != "" { // the previous response was stored as it was sent
			previous.Head = webpage.Inflate(previous.Head)
		}
		result, finding = webpage.Judge(c.Spec, response, &previous)
	}
	if result == webpage.Refuse && c.Spec.HasChecksum() {
		if matches, err := mayMatch(resp, c.Spec.Checksums()[0]); matches || err != nil {
			return nil, err
		}
	}
	return finding, nil
}

// mayMatch reports whether an HTML response may be the requested file rather than a captive portal page, because it
// matches the checksum or is too large for such a page. Without this check, a job with a long retry period would keep
// waiting on a genuine HTML file. It does not consume the body.
func mayMatch(resp *backend.Response, want content.Checksum) (bool, error) {
	body, err := io.ReadAll(io.LimitReader(resp.Body, webpage.MaxSize))
	again := &peeked{ReadCloser: resp.Body, head: body}
	resp.Body = again
	if err != nil || len(body) == webpage.MaxSize {
		return true, err
	}
	again.err = io.EOF
	digester := content.NewDigester(want.Algorithm)
	_, _ = digester.Write(body) // never fails
	return digester.Sum() == want.Digits, nil
}

// ReadPrevious describes the file at a destination, which need not exist. If the file cannot be read,
// the result has no content, and the caller may ignore the error.
func ReadPrevious(ctx context.Context, b backend.Backend, at backend.Location) (webpage.Previous, error) {
	unreadable := webpage.Previous{Exists: true}
	resp, err := b.Open(ctx, at.Request())
	if errcode.IsMissing(err) {
		return webpage.Previous{}, nil
	}
	if err != nil {
		return unreadable, err
	}
	defer func() { _ = resp.Body.Close() }()
	head, err := io.ReadAll(io.LimitReader(resp.Body, webpage.HeadSize))
	if err != nil {
		return unreadable, err
	}
	if resp.Validator.Encoding != "" {
		head = webpage.Inflate(head)
	}
	return webpage.Previous{Exists: true, Content: webpage.Content{Head: head}}, nil
}

var heads = sync.Pool{New: func() any { return new([webpage.HeadSize]byte) }}

// peek returns the first bytes of a response, decompressed if necessary, without consuming them. Unless whole is true,
// it stops as soon as [webpage.Decided] reports true, so that a slow stream is not delayed. The result is valid until
// the body is read.
func peek(resp *backend.Response, whole bool) ([]byte, error) {
	encoded := resp.Validator.Encoding != ""
	buffer := heads.Get().(*[webpage.HeadSize]byte)
	head := buffer[:0]
	decided := false
	var err error
	for err == nil && len(head) < webpage.HeadSize && !decided {
		var n int
		n, err = resp.Body.Read(head[len(head):cap(head)])
		head = head[:len(head)+n]
		decided = !encoded && !whole && webpage.Decided(head)
	}
	if err != nil && !errors.Is(err, io.EOF) && !decided {
		return nil, err
	}
	resp.Body = &peeked{ReadCloser: resp.Body, buffer: buffer, head: head, err: err}
	if encoded {
		return webpage.Inflate(head), nil
	}
	return head, nil
}

// peeked is a response body whose first bytes have been read ahead. err is the error from that read, if any.
type peeked struct {
	io.ReadCloser
	// head holds the buffered bytes that have not been read yet. If buffer came from the pool, it is returned to the
	// pool once head is empty.
	buffer *[webpage.HeadSize]byte
	head   []byte
	err    error
}

// Read implements io.Reader.
func (b *peeked) Read(p []byte) (int, error) {
	switch {
	case len(b.head) > 0:
		n := copy(p, b.head)
		b.head = b.head[n:]
		if len(b.head) == 0 && b.buffer != nil {
			heads.Put(b.buffer)
		}
		return n, nil
	case b.err != nil:
		return 0, b.err
	}
	return b.ReadCloser.Read(p)
}
