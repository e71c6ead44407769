package httpupload

import (
	"context"
	"crypto/sha1" //nolint:gosec // the one algorithm that every tus server with checksums has
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// tus implements tus 1.0.0 (https://tus.io/protocols/resumable-upload) with the extensions
// creation, expiration, checksum, termination and concatenation. It does not use
// creation-with-upload, because a lost response would leave a whole upload on the server at an
// unknown URL.
type tus struct{}

const (
	tusVersion = "1.0.0"
	tusContent = "application/offset+octet-stream"
	// statusChecksum is the HTTP status that a tus server returns when the data does not match Upload-Checksum.
	statusChecksum = 460
)

// tusHeader builds tus request headers from name-value pairs.
func tusHeader(pairs ...string) http.Header {
	h := http.Header{"Tus-Resumable": {tusVersion}}
	for i := 0; i+1 < len(pairs); i += 2 {
		h.Set(pairs[i], pairs[i+1])
	}
	return h
}

// tusServer holds the capabilities that a server reports in response to OPTIONS.
type tusServer struct {
	versions, extensions, algorithms []string
	// maxSize is the largest upload that the server accepts, in bytes, or content.UnknownSize.
	maxSize int64
}

func tusServerOf(h http.Header) tusServer {
	s := tusServer{
		versions:   commas(h.Values("Tus-Version")),
		extensions: commas(h.Values("Tus-Extension")),
		algorithms: commas(h.Values("Tus-Checksum-Algorithm")),
		maxSize:    content.UnknownSize,
	}
	if n, ok := network.ParseNumber(strings.TrimSpace(h.Get("Tus-Max-Size"))); ok {
		s.maxSize = n
	}
	if len(s.versions) == 0 {
		s.versions = commas(h.Values("Tus-Resumable"))
	}
	return s
}

// commas splits comma-separated lists.
func commas(values []string) (all []string) {
	for _, v := range values {
		for item := range strings.SplitSeq(v, ",") {
			if item = strings.TrimSpace(item); item != "" {
				all = append(all, item)
			}
		}
	}
	return all
}

func (s *tusServer) has(extension string) bool { return slices.Contains(s.extensions, extension) }

// askTus queries a server's tus capabilities. If the server reports none, the upload is attempted anyway, and the
// creation request shows whether tus is supported.
func askTus(ctx context.Context, c *Client, d *upload.Upload) tusServer {
	reply, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodOptions, URL: d.URL})
	if f != nil || !reply.OK() {
		return tusServer{maxSize: content.UnknownSize}
	}
	return tusServerOf(reply.Header)
}

// refuses returns an error if the server's advertised version or size limit rules out the upload.
func (s *tusServer) refuses(d *upload.Upload) *errcode.Error {
	switch {
	case len(s.versions) > 0 && !slices.Contains(s.versions, tusVersion):
		return errcode.Errorf(errcode.UploadProtocol, "server does not support tus %s", tusVersion)
	case s.maxSize >= 0 && d.Size > s.maxSize:
		return errcode.Errorf(errcode.UploadTooLarge, "server accepts at most %d bytes, but the upload has %d", s.maxSize, d.Size)
	}
	return nil
}

// checksum returns the checksum algorithm to use, or "" for none.
func (s *tusServer) checksum(d *upload.Upload) string {
	if d.Outgoing.DigestHeaders && s.has("checksum") {
		for _, name := range []string{"sha256", "sha1"} {
			if slices.Contains(s.algorithms, name) {
				return name
			}
		}
	}
	return ""
}

func (tus) open(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure) {
	server := askTus(ctx, c, d)
	if e := server.refuses(d); e != nil {
		e.Op = "send"
		return upload.Opened{}, &upload.Failure{Err: e}
	}
	session := outgoing.Session{Checksum: server.checksum(d)}
	if size := server.partSize(d); size > 0 {
		session.Concatenate = true
		session.PartSize = size
		return upload.Opened{Session: session}, nil
	}
	var f *upload.Failure
	session.URL, session.Expires, f = createTus(ctx, c, d, d.Size, tusMetadata(d, tusHeader()))
	return upload.Opened{Session: session}, f
}

// createTus creates an upload of size bytes and returns its URL and expiry time.
func createTus(ctx context.Context, c *Client, d *upload.Upload, size int64, header http.Header) (string, time.Time, *upload.Failure) {
	header.Set("Upload-Length", strconv.FormatInt(size, 10))
	reply, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodPost, URL: d.URL, Header: header})
	if f != nil {
		return "", time.Time{}, f
	}
	if !reply.OK() {
		return "", time.Time{}, tusRefused(reply)
	}
	at, e := resourceURL(d, reply.URL, reply.Header["Location"], func(url string) (int64, *upload.Failure) {
		u := tusUpload{url: url, size: size}
		n, _, f := u.found(ctx, c, d)
		return n, f
	})
	if e != nil {
		return "", time.Time{}, &upload.Failure{Err: network.OpenError(e, reply.URL), Answer: reply.Answer()}
	}
	return at, tusExpires(reply.Header), nil
}

// tusMetadata adds metadata that describes the content, unless the user has supplied it.
func tusMetadata(d *upload.Upload, h http.Header) http.Header {
	for _, u := range d.Headers {
		if http.CanonicalHeaderKey(u.Name) == "Upload-Metadata" {
			return h
		}
	}
	var pairs []string
	for _, p := range [][2]string{{"filename", d.Name}, {"filetype", mediaType(d)}} {
		if p[1] != "" {
			pairs = append(pairs, p[0]+" "+base64.StdEncoding.EncodeToString([]byte(p[1])))
		}
	}
	if len(pairs) > 0 {
		h.Set("Upload-Metadata", strings.Join(pairs, ","))
	}
	return h
}

func tusExpires(h http.Header) time.Time {
	at, _ := http.ParseTime(h.Get("Upload-Expires"))
	return at
}

// tusRefused returns the failure for a rejected tus request.
func tusRefused(r *Reply) *upload.Failure {
	switch r.Status {
	case http.StatusPreconditionFailed:
		return r.Failed(errcode.UploadProtocol, "server does not support tus %s", tusVersion)
	case http.StatusLocked:
		return r.Failed(errcode.UploadLocked, "server is still processing an earlier request for this upload")
	case statusChecksum:
		return r.Failed(errcode.UploadChecksum, "uploaded data does not match its checksum")
	}
	return r.Refused()
}

// tusUpload is a resource on the server that receives size bytes of the content, starting at offset
// base.
type tusUpload struct {
	url        string
	base, size int64
	// override is set if PATCH requests must be sent as POST.
	override bool
}

// found asks the server for the upload's current offset, and returns it along with the response.
func (u *tusUpload) found(ctx context.Context, c *Client, d *upload.Upload) (int64, *Reply, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodHead, URL: u.url, Header: tusHeader()})
	switch {
	case f != nil:
		return 0, nil, f
	case r.Status == http.StatusNotFound || r.Status == http.StatusGone:
		return 0, nil, r.Forgotten()
	case r.Status == http.StatusForbidden && r.Header.Get("Tus-Resumable") != "" && r.Header.Get("Retry-After") == "":
		// A 403 from the tus server itself means that the upload no longer exists. Any other 403 indicates bad
		// credentials or throttling.
		return 0, nil, r.Forgotten()
	case !r.OK():
		return 0, nil, tusRefused(r)
	}
	offset, ok := network.ParseNumber(r.Header.Get("Upload-Offset"))
	if !ok || offset > u.size {
		return 0, nil, r.Failed(errcode.UploadProtocol, "server did not report the upload offset")
	}
	if size := r.Header.Get("Upload-Length"); size != "" && size != strconv.FormatInt(u.size, 10) {
		return 0, nil, r.Failed(errcode.UploadProtocol, "upload length on the server does not match the file size")
	}
	return offset, r, nil
}

func (tus) find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure) {
	u := tusUpload{url: d.Session.URL, size: d.Size}
	offset, r, f := u.found(ctx, c, d)
	if f != nil {
		return upload.Found{}, f
	}
	found := upload.Found{Offset: offset, Expires: tusExpires(r.Header)}
	if offset == d.Size {
		found.Answer = r.Answer()
	}
	return found, nil
}

func (tus) send(ctx context.Context, c *Client, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	if d.Session.Concatenate {
		return concatenate(ctx, c, d, p)
	}
	u := tusUpload{url: d.Session.URL, size: d.Size}
	return u.send(ctx, c, d, from, p.Confirmed)
}

// send uploads the remaining content, starting at the given offset within the upload. If there is nothing left to send,
// for example because the upload is empty, send queries the upload's status and returns that response.
func (u *tusUpload) send(ctx context.Context, c *Client, d *upload.Upload, from int64, confirmed func(int64, time.Time)) (*upload.Answer, *upload.Failure) {
	if from == u.size {
		offset, r, f := u.found(ctx, c, d)
		if f == nil && offset != u.size {
			f = r.Failed(errcode.UploadOffset, "server has %d of %d bytes", offset, u.size)
		}
		if f != nil {
			return nil, f
		}
		return r.Answer(), nil
	}
	s := chunker{Total: u.size, Size: chunkSize(d, defaultChunk), Confirmed: confirmed}
	s.Add = func(at, n int64) (chunkResult, *upload.Failure) { return u.patch(ctx, c, d, at, n) }
	return s.Send(d, from)
}

// patch sends a PATCH request that appends n bytes to the upload at the given offset.
func (u *tusUpload) patch(ctx context.Context, c *Client, d *upload.Upload, at, n int64) (chunkResult, *upload.Failure) {
	header := tusHeader("Upload-Offset", strconv.FormatInt(at, 10), "Content-Type", tusContent)
	if f := u.checksum(ctx, d, header, at, n); f != nil {
		return chunkResult{}, f
	}
	r, f := u.deliver(ctx, c, d, Message{
		Method:           http.MethodPatch,
		URL:              u.url,
		Header:           header,
		Body:             d.Body(ctx, u.base+at, n),
		Size:             n,
		Expect:           d.Outgoing.Expect,
		NoIdempotencyKey: true,
	})
	switch {
	case f != nil:
		return chunkResult{}, f
	case r.Status == http.StatusNotFound || r.Status == http.StatusGone:
		return chunkResult{}, r.Forgotten()
	case r.Status == http.StatusConflict:
		return chunkResult{}, r.Failed(errcode.UploadOffset, "server did not acknowledge %d bytes of the upload", at)
	case !r.OK():
		return chunkResult{}, tusRefused(r)
	}
	offset, ok := network.ParseNumber(r.Header.Get("Upload-Offset"))
	if !ok {
		return chunkResult{}, r.Failed(errcode.UploadProtocol, "server did not report the upload offset")
	}
	return chunkResult{
		Offset:   offset,
		Expires:  tusExpires(r.Header),
		Answer:   r.Answer(),
		Complete: offset == u.size,
	}, nil
}

// deliver sends a request, and falls back to POST if PATCH is blocked.
func (u *tusUpload) deliver(ctx context.Context, c *Client, d *upload.Upload, m Message) (*Reply, *upload.Failure) {
	if !u.override {
		r, f := c.sender.Deliver(ctx, d, m)
		if f != nil || r.Status != http.StatusMethodNotAllowed {
			return r, f
		}
		u.override = true
	}
	m.Header.Set("X-HTTP-Method-Override", m.Method)
	m.Method = http.MethodPost
	return c.sender.Deliver(ctx, d, m)
}

// checksum sets the Upload-Checksum header. Computing it requires an extra pass over the request's content.
func (u *tusUpload) checksum(ctx context.Context, d *upload.Upload, header http.Header, at, n int64) (f *upload.Failure) {
	var sum []byte
	switch d.Session.Checksum {
	case "":
		return nil
	case "sha1":
		sum, f = hashRange(ctx, d, sha1.New(), u.base+at, n) //nolint:gosec // see the import
	default:
		sum, f = rangeSHA256(ctx, d, u.base+at, n)
	}
	if f == nil {
		header.Set("Upload-Checksum", d.Session.Checksum+" "+base64.StdEncoding.EncodeToString(sum))
	}
	return f
}

// discard deletes an unfinished upload using the tus termination extension, which not every server supports.
func (tus) discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure {
	return c.abandon(ctx, d, url, tusHeader(), func(h http.Header) bool {
		offset := h.Get("Upload-Offset")
		unfinished := offset != h.Get("Upload-Length") || h.Get("Upload-Concat") == "partial"
		return offset != "" && unfinished
	})
}
