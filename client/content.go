package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
)

// Content gives random access to the content of a download, even while the download runs: reads
// wait for bytes that have not arrived yet, also before the start and during a pause. If the content
// changes, reads fail with "source.changed".
//
// ReadAt is safe for concurrent use; Read and Seek are not.
type Content struct {
	c    *Client
	ctx  context.Context
	id   string
	etag string
	size int64
	pos  int64
	// stream is the reader used by Read. It is nil after a Seek.
	stream *rangeReader
}

var (
	_ io.ReaderAt       = (*Content)(nil)
	_ io.ReadSeekCloser = (*Content)(nil)
)

// Content opens the content of a download, and waits until the size is known. The context applies
// to all later reads.
func (c *Client) Content(ctx context.Context, id string) (*Content, error) {
	b := &Content{c: c, ctx: ctx, id: id}
	retry := newReconnect(c)
	for {
		resp, failure := b.head(retry.next())
		if failure == nil {
			_ = resp.Body.Close()
			b.size = resp.ContentLength
			if b.size < 0 {
				return nil, &Error{
					Op:      opContent,
					ID:      id,
					Code:    CodeInvalid,
					Message: "source size is unknown: use Read instead",
				}
			}
			b.etag = resp.Header.Get("ETag")
			return b, nil
		}
		if final := b.wait(retry, failure); final != nil {
			return nil, final
		}
	}
}

// Size returns the size of the content in bytes.
func (b *Content) Size() int64 { return b.size }

// ReadAt implements [io.ReaderAt].
func (b *Content) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, &Error{Op: opContent, ID: b.id, Code: codeOffset, Message: "offset must not be negative"}
	}
	wanted := max(min(int64(len(p)), b.size-offset), 0)
	part := b.readRange(offset, offset+wanted)
	defer part.close()
	n, err := io.ReadFull(part, p[:wanted])
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

// Read implements [io.Reader].
func (b *Content) Read(p []byte) (int, error) {
	if b.stream == nil {
		b.stream = b.readRange(b.pos, b.size)
	}
	n, err := b.stream.Read(p)
	b.pos += int64(n)
	return n, err
}

// Seek implements [io.Seeker].
func (b *Content) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += b.pos
	case io.SeekEnd:
		offset += b.size
	}
	if offset < 0 {
		return b.pos, &Error{Op: opContent, ID: b.id, Code: codeOffset, Message: "offset must not be negative"}
	}
	if offset != b.pos {
		_ = b.Close()
		b.pos = offset
	}
	return offset, nil
}

// Close closes the stream opened by Read. It always returns nil.
func (b *Content) Close() error {
	if b.stream != nil {
		b.stream.close()
		b.stream = nil
	}
	return nil
}

// rangeReader reads a range of the content, and reconnects after errors.
type rangeReader struct {
	*Content
	next, end int64
	body      io.ReadCloser
	retry     *reconnect
}

func (b *Content) readRange(from, to int64) *rangeReader {
	return &rangeReader{Content: b, next: from, end: to, retry: newReconnect(b.c)}
}

func (s *rangeReader) close() {
	if s.body != nil {
		_ = s.body.Close()
		s.body = nil
	}
}

// Read reconnects after an error, to another server if necessary.
func (s *rangeReader) Read(p []byte) (int, error) {
	for s.next < s.end && len(p) > 0 {
		n, failure := s.read(p)
		if n > 0 {
			s.next += int64(n)
			s.retry.ok()
			return n, nil
		}
		if failure != nil {
			s.close()
			if final := s.wait(s.retry, failure); final != nil {
				return 0, final
			}
		}
	}
	if s.next >= s.end {
		return 0, io.EOF
	}
	return 0, nil
}

func (s *rangeReader) read(p []byte) (int, *Error) {
	if s.body == nil {
		resp, failure := s.get(s.retry.next(), s.next, s.end)
		if failure != nil {
			return 0, failure
		}
		s.body = resp.Body
	}
	n, err := s.body.Read(p[:min(int64(len(p)), s.end-s.next)])
	if n > 0 || err == nil {
		return n, nil
	}
	return 0, translate(s.ctx, opContent, s.id, err)
}

const opContent = "read content"

// pausedWait is how long the server may hold a request while the transfer is paused. It must stay below one minute,
// after which proxies close idle connections.
const pausedWait = "20s"

// wait sleeps before the next request, or returns an error if the reader should give up. A "transfer.paused" error
// shows that the server is alive, so it resets the [Config.ReconnectFor] limit and the reader keeps waiting for the
// transfer to resume.
func (b *Content) wait(retry *reconnect, failure *Error) *Error {
	if failure.Code == codePaused {
		retry.ok()
		return retry.pause(b.ctx, failure)
	}
	return retry.wait(b.ctx, failure)
}

// head requests the content's size and version from one server.
func (b *Content) head(s *server) (*http.Response, *Error) {
	resp, failure := b.send(s, http.MethodHead, "?wait="+pausedWait, http.Header{})
	if failure != nil || resp.StatusCode == http.StatusOK {
		return resp, failure
	}
	_ = resp.Body.Close()
	// HEAD responses have no body, so use GET to fetch the error details.
	if resp, failure = b.send(s, http.MethodGet, "", http.Header{}); failure != nil {
		return nil, failure
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode == http.StatusOK { // for example, the transfer was just resumed
		return nil, &Error{Op: opContent, ID: b.id, Code: CodeUnreachable, Message: "server is not ready", Retryable: true}
	}
	return nil, b.readError(resp)
}

// get requests a byte range of the content from one server.
func (b *Content) get(s *server, from, to int64) (*http.Response, *Error) {
	header := http.Header{}
	if b.etag != "" {
		header.Set("Range", fmt.Sprintf("bytes=%d-%d", from, to-1))
		header.Set("If-Match", b.etag)
	}
	resp, failure := b.send(s, http.MethodGet, "?wait="+pausedWait, header)
	if failure != nil || resp.StatusCode == http.StatusPartialContent {
		return resp, failure
	}
	defer func() { _ = resp.Body.Close() }()
	return nil, b.readError(resp)
}

func (b *Content) send(s *server, method, query string, header http.Header) (*http.Response, *Error) {
	req, err := http.NewRequestWithContext(b.ctx, method, s.base+contentPath(b.id)+query, nil)
	if err != nil {
		return nil, &Error{Op: opContent, ID: b.id, Code: CodeInvalid, Message: err.Error(), Err: err}
	}
	req.Header = header
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, translate(b.ctx, opContent, b.id, err)
	}
	return resp, nil
}

// readError decodes the error in a failed response.
func (b *Content) readError(resp *http.Response) *Error {
	if resp.StatusCode == http.StatusPreconditionFailed {
		return &Error{Op: opContent, ID: b.id, Code: codeSourceChanged, Message: "content changed while reading"}
	}
	var answer struct {
		Message string
		Details []struct{ Debug *pb.Error }
	}
	err := json.NewDecoder(io.LimitReader(resp.Body, maxMessage)).Decode(&answer)
	if err != nil || len(answer.Details) == 0 || answer.Details[0].Debug == nil {
		return &Error{
			Op:      opContent,
			ID:      b.id,
			Code:    CodeIncompatible,
			Message: "server responded with " + resp.Status,
			Err:     errors.Join(err),
		}
	}
	return fromMessage(opContent, b.id, answer.Details[0].Debug)
}

func contentPath(id string) string { return "/v1/transfers/" + url.PathEscape(id) + "/content" }

// LinkContent returns a URL from which anyone can read a download's content without a token. The URL is valid for ttl,
// which may be at most a week and defaults to a day if 0. The call fails with "server.required" on an embedded engine,
// which has no network address.
func (c *Client) LinkContent(ctx context.Context, id string, ttl time.Duration) (link string, expires time.Time, err error) {
	req := &pb.LinkContentRequest{Id: id}
	if ttl != 0 {
		req.Ttl = durationpb.New(ttl)
	}
	res, err := call[*pb.LinkContentResponse](ctx, c, operation{name: "link content", id: id}, req)
	if err != nil {
		return "", time.Time{}, err
	}
	return c.servers[c.preferred.Load()].base + res.GetPath(), res.GetExpireTime().AsTime(), nil
}
