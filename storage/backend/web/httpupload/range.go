package httpupload

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// rangeChunk is the default size in bytes of one PUT with a Content-Range. It is a multiple of 256
// KiB, as Google requires, and of 320 KiB, as OneDrive requires.
const rangeChunk = 15 << 20

// ranged sends the content in order, in PUTs with a Content-Range (RFC 9110, section 14.5). There
// is no session: each successful response confirms its chunk, and HEAD may report how much is
// stored.
type ranged struct{ sessionless }

// find asks the server how many bytes it has received. The result is capped at the last confirmed offset, because any
// bytes beyond it may come from an earlier upload to the same URL.
func (ranged) find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodHead, URL: d.URL})
	if f != nil {
		return upload.Found{}, f
	}
	found := upload.Found{Offset: d.Session.Offset}
	if n, ok := lengthOf(r); ok {
		found.Offset = min(n, found.Offset)
	}
	return found, nil
}

// lengthOf returns the Content-Length of a HEAD response.
func lengthOf(r *Reply) (int64, bool) {
	found := r.Status == http.StatusOK || r.Status == http.StatusNoContent
	if !found || r.Header.Get("Content-Encoding") != "" {
		return 0, false
	}
	return network.ParseNumber(strings.TrimSpace(r.Header.Get("Content-Length")))
}

func (p ranged) send(ctx context.Context, c *Client, d *upload.Upload, from int64, progress upload.Progress) (*upload.Answer, *upload.Failure) {
	if d.Size == 0 {
		return p.sendEmpty(ctx, c, d)
	}
	size := chunkSize(d, rangeChunk)
	if from >= d.Size {
		from = max(d.Size-size, 0) // resend the last chunk to get the final response
	}
	for at := from; ; {
		end := min(at+size, d.Size)
		r, f := c.chunk(ctx, d, d.URL, at, end)
		if f != nil {
			return nil, f
		}
		if f = p.refused(r); f != nil {
			return nil, f
		}
		has, told := Received(r.Header)
		if told && r.Status == http.StatusPermanentRedirect && has < end {
			end = has
			if f = misplaced(r, at, has, d.Size); f != nil {
				return nil, f
			}
		}
		if end == d.Size {
			return p.check(ctx, c, d, r, from)
		}
		progress.Confirmed(end, d.Session.Expires)
		at = end
	}
}

func (ranged) sendEmpty(ctx context.Context, c *Client, d *upload.Upload) (*upload.Answer, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:      http.MethodPut,
		URL:         d.URL,
		ContentType: d.ContentType,
		Body:        d.Body(ctx, 0, 0),
	})
	switch {
	case f != nil:
		return nil, f
	case !r.OK():
		return nil, r.Refused()
	}
	return r.Answer(), nil
}

// refused converts an error response to a Failure. It returns nil if the response acknowledges a chunk.
func (ranged) refused(r *Reply) *upload.Failure {
	switch r.Status {
	case http.StatusPermanentRedirect:
		if _, told := Received(r.Header); told || r.Left == 0 {
			return nil
		}
		return r.Failed(errcode.UploadProtocol, "server responded with 308 before the chunk was sent, without reporting an offset")
	case http.StatusBadRequest, http.StatusNotImplemented, http.StatusRequestedRangeNotSatisfiable:
		return r.Failed(errcode.UploadProtocol, "server rejected PUT with Content-Range: %s", network.StatusText(r.Status))
	}
	if r.OK() {
		return nil
	}
	return r.Refused()
}

// check verifies that the server stored the whole file, because a server that ignores Content-Range keeps only the last
// chunk. The check is skipped if the server rejects HEAD. from is the offset at which this attempt began.
func (p ranged) check(ctx context.Context, c *Client, d *upload.Upload, last *Reply, from int64) (*upload.Answer, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodHead, URL: d.URL})
	switch {
	case f != nil && f.Err.Code.Class() == errcode.Transient && d.Size > chunkSize(d, rangeChunk):
		return nil, f
	case f != nil || r.Status != http.StatusOK:
		return last.Answer(), nil //nolint:nilerr // the server has taken it
	}
	if n, ok := lengthOf(r); ok && n != d.Size {
		e := errcode.Errorf(errcode.UploadIncomplete, "server has %d bytes, but %d were sent", n, d.Size)
		return nil, &upload.Failure{Err: upload.SendError(e, r.URL), Sent: true, Answer: last.Answer()}
	}
	if from > 0 {
		if f := p.checkBeginning(ctx, c, d, min(from, upload.MaxAnswer)); f != nil {
			return nil, f
		}
	}
	return last.Answer(), nil
}

// checkBeginning downloads the first n bytes of a resumed upload, if the server allows it, and compares them with the
// source. This detects a server that lost the partial file and recreated it with zeros in place of the earlier data.
func (ranged) checkBeginning(ctx context.Context, c *Client, d *upload.Upload, n int64) *upload.Failure {
	r, f := c.sender.Deliver(ctx, d, Message{
		Method: http.MethodGet,
		URL:    d.URL,
		Header: http.Header{"Range": {fmt.Sprintf("bytes=0-%d", n-1)}},
	})
	switch {
	case f != nil && f.Err.Code.Class() == errcode.Transient:
		return f
	case f != nil || !r.OK() || r.Header.Get("Content-Encoding") != "" || int64(len(r.Body)) < n:
		return nil
	}
	same, f := contentStartsWith(ctx, d, r.Body[:n])
	if f == nil && !same {
		f = r.Failed(errcode.SessionLost, "server lost the start of the upload")
	}
	return f
}

// chunk sends the range [at, end) of the content in one PUT with a Content-Range (RFC 9110, section
// 14.5). A 308 without a Location is a final response, not a redirect.
func (c *Client) chunk(ctx context.Context, d *upload.Upload, url string, at, end int64) (*Reply, *upload.Failure) {
	if d.Ending() {
		return nil, upload.Stopping()
	}
	return c.sender.Deliver(ctx, d, Message{
		Method:           http.MethodPut,
		URL:              url,
		Size:             end - at,
		ContentType:      d.ContentType,
		Partial:          true,
		NoIdempotencyKey: true,
		Header:           http.Header{"Content-Range": {fmt.Sprintf("bytes %d-%d/%d", at, end-1, d.Size)}},
		Body:             d.Body(ctx, at, end-at),
	})
}

// Received returns how many bytes the server has according to the Range header of a 308 response;
// the range begins at 0. Without such a header, ok is false.
func Received(h http.Header) (n int64, ok bool) {
	last, found := strings.CutPrefix(strings.ReplaceAll(h.Get("Range"), " ", ""), "bytes=0-")
	if n, ok = network.ParseNumber(last); !found || !ok {
		return 0, false
	}
	return n + 1, true
}

// misplaced returns a failure unless the offset reported by the server (has) is greater than the previous offset
// (before) and less than size.
func misplaced(r *Reply, before, has, size int64) *upload.Failure {
	if has > before && has < size {
		return nil
	}
	return r.Failed(errcode.UploadOffset, "server reported %d of %d bytes, previously %d", has, size, before)
}
