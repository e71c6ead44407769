package httpupload

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// ietf implements Resumable Uploads for HTTP (draft-ietf-httpbis-resumable-upload, interop version
// 11). It creates uploads without content, so that the URL for resuming is recorded before any
// content is sent.
type ietf struct{}

const (
	interopVersion = "11"
	partialUpload  = "application/partial-upload"
	// statusResumption is the HTTP status 104 Upload Resumption Supported.
	statusResumption = 104
)

// supportsResumption reports whether an informational response belongs to this protocol. A response
// with a different version, or without a version, is ignored.
func supportsResumption(status int, h http.Header) bool {
	version, ok := fieldInteger(h, "Upload-Draft-Interop-Version")
	return status == statusResumption && ok && strconv.FormatInt(version, 10) == interopVersion
}

func ietfHeader(pairs ...string) http.Header {
	h := http.Header{"Upload-Draft-Interop-Version": {interopVersion}}
	for i := 0; i+1 < len(pairs); i += 2 {
		h.Set(pairs[i], pairs[i+1])
	}
	return h
}

// resumption collects the 1xx responses to an upload creation request, which are delivered on a different goroutine.
type resumption struct {
	mu        sync.Mutex
	locations []string
	limit     uploadLimit
}

func (s *resumption) informed(status int, h http.Header) {
	if !supportsResumption(status, h) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := h["Location"]; len(l) > 0 {
		s.locations = append([]string(nil), l...)
	}
	if limit, ok := limitOf(h); ok {
		s.limit = limit
	}
}

// open creates an upload only if the server supports resumable uploads of this size. Any other server would treat the
// empty creation request as an upload of an empty file.
func (p ietf) open(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure) {
	server, f := c.options(ctx, d)
	if f != nil {
		return upload.Opened{}, f
	}
	if choice := server.resumes(d); choice.Protocol != outgoing.ProtocolIETF {
		return upload.Opened{Session: outgoing.Session{Protocol: choice.Protocol, Reason: choice.Reason}}, nil
	}
	if limit, _ := limitOf(server.header); limit.refuses(d.Size) != nil {
		return upload.Opened{}, &upload.Failure{Err: upload.SendError(limit.refuses(d.Size), server.url)}
	}
	return p.create(ctx, c, d)
}

func (p ietf) create(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure) {
	header := ietfHeader("Upload-Complete", "?0", "Upload-Length", strconv.FormatInt(d.Size, 10))
	if d.Name != "" {
		header.Set("Content-Disposition", mime.FormatMediaType("inline", map[string]string{"filename": d.Name}))
	}
	if sum, err := hex.DecodeString(d.SHA256); err == nil && len(sum) > 0 && d.Outgoing.DigestHeaders {
		header.Set("Repr-Digest", digestField(sum))
	}
	said := &resumption{limit: noLimit()}
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:           d.Method,
		URL:              d.URL,
		Header:           header,
		ContentType:      d.ContentType,
		Body:             d.Body(ctx, 0, 0),
		NoIdempotencyKey: true,
		Informed:         said.informed,
	})
	said.mu.Lock()
	defer said.mu.Unlock()
	opened, f := said.opened(d, r, f, c.found(ctx, d, p))
	if f == nil && opened.URL != "" {
		if e := said.limit.refuses(d.Size); e != nil {
			e.Op = "send"
			f = &upload.Failure{Err: e, Answer: answerIfAny(r)}
			_ = p.discard(ctx, c, d, opened.URL) // if this fails, the upload expires
		}
	}
	return opened, f
}

func answerIfAny(r *Reply) *upload.Answer {
	if r == nil {
		return nil
	}
	return r.Answer()
}

// opened returns the result of a creation request. Even if the response is lost or is a server
// error, the upload exists if an informational response announced it.
func (s *resumption) opened(d *upload.Upload, r *Reply, f *upload.Failure, offset func(url string) (int64, *upload.Failure)) (upload.Opened, *upload.Failure) {
	from := d.URL
	locations := s.locations
	if f == nil {
		from = r.URL.String()
	}
	accepted := f == nil && r.OK()
	refused := f == nil && !r.OK()
	switch {
	case f != nil && len(s.locations) == 0:
		return upload.Opened{}, f
	case f == nil && declaresComplete(r.Header):
		return completedEarly(r)
	case accepted && !s.understood(r) && outgoing.Idempotent(d.Method):
		choice := oneRequest(d.Method, "server treated the resumable upload request as a regular upload")
		return upload.Opened{Session: outgoing.Session{Protocol: choice.Protocol, Reason: choice.Reason}}, nil
	case refused && (r.Status < http.StatusInternalServerError || len(s.locations) == 0):
		return upload.Opened{}, ietfRefused(r)
	case accepted:
		if final := r.Header["Location"]; len(final) > 0 {
			locations = final
		}
		if limit, ok := limitOf(r.Header); ok {
			s.limit = limit
		}
		if len(s.locations) == 1 && s.locations[0] != locations[0] {
			return upload.Opened{}, r.Failed(errcode.UploadProtocol, "server returned two different URLs for one upload")
		}
	}
	base, e := network.ParseURL(from)
	if e == nil {
		session := outgoing.Session{
			MinAppend: max(s.limit.minAppend, 0),
			MaxAppend: max(s.limit.maxAppend, 0),
			Expires:   s.limit.expires(time.Now()),
		}
		if session.URL, e = resourceURL(d, base, locations, offset); e == nil {
			return upload.Opened{Session: session}, nil
		}
	}
	e.Op = "send"
	return upload.Opened{}, &upload.Failure{Err: e, Answer: answerIfAny(r)}
}

// understood reports whether the server recognized the request as the creation of a resumable
// upload.
func (s *resumption) understood(r *Reply) bool {
	said := false
	for name := range r.Header {
		said = said || strings.HasPrefix(name, "Upload-")
	}
	return said || len(s.locations) > 0
}

// completedEarly handles the case where the server answers a creation request with its final response, meaning that the
// upload is already finished. On success, no content needs to be sent, and the Location header points to the result.
func completedEarly(r *Reply) (upload.Opened, *upload.Failure) {
	if !r.Accepted() {
		return upload.Opened{}, r.Refused()
	}
	return upload.Opened{Answer: r.Located()}, nil
}

// ietfRefused returns the failure for a response that rejects the request.
func ietfRefused(r *Reply) *upload.Failure {
	switch problem := problemOf(r); {
	case r.Status == http.StatusBadRequest && problem == "inconsistent-upload-length":
		return r.Failed(errcode.UploadProtocol, "upload length on the server does not match the file size")
	case r.Status == http.StatusBadRequest && problem == "digest-mismatching-values":
		return r.Failed(errcode.UploadChecksum, "uploaded data does not match its digest")
	case r.Status == http.StatusLocked:
		return r.Failed(errcode.UploadLocked, "server is still processing an earlier request for this upload")
	}
	return r.Refused()
}

func (ietf) find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodHead, URL: d.Session.URL, Header: ietfHeader()})
	switch {
	case f != nil:
		return upload.Found{}, f
	case r.Status == http.StatusNotFound || r.Status == http.StatusGone:
		return upload.Found{}, r.Forgotten()
	case !r.OK():
		return upload.Found{}, ietfRefused(r)
	}
	offset, ok := fieldInteger(r.Header, "Upload-Offset")
	if !ok || offset > d.Size {
		return upload.Found{}, r.Failed(errcode.UploadProtocol, "server did not report the upload offset")
	}
	if size, ok := fieldInteger(r.Header, "Upload-Length"); ok && size != d.Size {
		return upload.Found{}, r.Failed(errcode.UploadProtocol, "upload length on the server does not match the file size")
	}
	limit, _ := limitOf(r.Header)
	found := upload.Found{Offset: offset, Expires: limit.expires(time.Now())}
	if declaresComplete(r.Header) {
		if offset != d.Size {
			return upload.Found{}, r.Failed(errcode.UploadIncomplete, "server completed the upload after only %d of %d bytes", offset, d.Size)
		}
		found.Answer = r.Answer()
	}
	return found, nil
}

func (ietf) send(ctx context.Context, c *Client, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	s := chunker{Total: d.Size, Size: chunkSize(d, defaultChunk), Least: d.Session.MinAppend, Confirmed: p.Confirmed}
	if most := d.Session.MaxAppend; most > 0 {
		s.Size = min(s.Size, most)
	}
	s.Size = max(s.Size, s.Least)
	s.Add = func(at, n int64) (chunkResult, *upload.Failure) { return ietf{}.patch(ctx, c, d, at, n, p) }
	return s.Send(d, from)
}

// patch appends n bytes starting at the given offset. The last request completes the upload, and may be empty.
func (ietf) patch(ctx context.Context, c *Client, d *upload.Upload, at, n int64, p upload.Progress) (chunkResult, *upload.Failure) {
	header := ietfHeader("Upload-Offset", strconv.FormatInt(at, 10), "Content-Type", partialUpload, "Upload-Complete", "?0")
	last := at+n == d.Size
	if last {
		header.Set("Upload-Complete", "?1")
	}
	if f := contentDigest(ctx, d, header, at, n); f != nil {
		return chunkResult{}, f
	}
	report := &reporting{p: p, after: at, most: at + n}
	if d.Outgoing.DigestHeaders {
		report.end() // no partial progress: a chunk with a digest is all or nothing
	}
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:           http.MethodPatch,
		URL:              d.Session.URL,
		Header:           header,
		Body:             d.Body(ctx, at, n),
		Size:             n,
		Expect:           d.Outgoing.Expect,
		NoIdempotencyKey: true,
		Informed:         report.informed,
	})
	report.end()
	if f != nil {
		return chunkResult{}, f
	}
	if declaresComplete(r.Header) {
		return ietfCompleted(ctx, c, d, r, at+n)
	}
	return appended(r, at, n, last)
}

// ietfCompleted handles the server's final response to an upload, which may arrive before all content is sent. If the
// server rejected the content, the upload cannot be resumed, because it would only be rejected again.
func ietfCompleted(ctx context.Context, c *Client, d *upload.Upload, r *Reply, end int64) (chunkResult, *upload.Failure) {
	if r.Accepted() {
		return chunkResult{Offset: end, Answer: r.Located(), Complete: true}, nil
	}
	f := r.Refused()
	// Delete the upload so that a later attempt does not find it completed and mistake it for a success.
	_ = c.erase(ctx, d, Message{Method: http.MethodDelete, URL: d.Session.URL, Header: ietfHeader()})
	f.Lost = f.Err.Code.Class() == errcode.Transient
	return chunkResult{}, f
}

// appended interprets the response to a request that appended n bytes at the given offset, and returns the upload's new
// offset. last is set if the request was meant to complete the upload.
func appended(r *Reply, at, n int64, last bool) (chunkResult, *upload.Failure) {
	offset, told := fieldInteger(r.Header, "Upload-Offset")
	mayHaveAll := !told || offset == at+n
	switch {
	case r.Status == http.StatusNotFound || r.Status == http.StatusGone:
		return chunkResult{}, r.Forgotten()
	case r.Status == http.StatusConflict && (told || problemOf(r) == "mismatching-upload-offset"):
		return chunkResult{}, r.Failed(errcode.UploadOffset, "server did not acknowledge %d bytes of the upload", at)
	case !r.OK():
		return chunkResult{}, ietfRefused(r)
	case last && mayHaveAll:
		return chunkResult{}, r.Failed(errcode.UploadOffset, "server did not confirm that the upload is complete")
	}
	got := chunkResult{Offset: at + n, Answer: r.Answer()}
	if told {
		got.Offset = offset
	}
	if limit, ok := limitOf(r.Header); ok {
		got.Expires = limit.expires(time.Now())
	}
	return got, nil
}

// reporting forwards progress from a request's informational responses until the request finishes.
type reporting struct {
	p           upload.Progress
	mu          sync.Mutex // guards the fields below
	after, most int64
}

func (s *reporting) informed(status int, h http.Header) {
	offset, ok := fieldInteger(h, "Upload-Offset")
	if !ok || !supportsResumption(status, h) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if offset > s.after && offset <= s.most {
		s.after = offset
		s.p.Confirmed(offset, time.Time{})
	}
}

func (s *reporting) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.most = 0
}

// contentDigest sets Content-Digest (RFC 9530), which requires reading the request's content an
// extra time.
func contentDigest(ctx context.Context, d *upload.Upload, h http.Header, at, n int64) *upload.Failure {
	if !d.Outgoing.DigestHeaders || n == 0 {
		return nil
	}
	sum, f := rangeSHA256(ctx, d, at, n)
	if f == nil {
		h.Set("Content-Digest", digestField(sum))
	}
	return f
}

func digestField(sha256 []byte) string {
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sha256) + ":"
}

func (ietf) discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure {
	return c.abandon(ctx, d, url, ietfHeader(), func(h http.Header) bool {
		_, ok := fieldInteger(h, "Upload-Offset")
		return ok && !declaresComplete(h)
	})
}
