package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// answer holds the parts of an HTTP response that are needed to validate it, which is everything except the body.
type answer struct {
	status int
	header http.Header
	// length is the length of the body, or content.UnknownSize.
	length int64
	// ranged is set if the request had a Range header, and conditional if it also had If-Range.
	ranged, conditional bool
	now                 time.Time
	// resource identifies the final redirect target (see content.Validator).
	resource string
}

// judge validates a response against its request and determines which byte range it contains. Some servers send a range
// with status 200, or the whole content with 206, so the headers take precedence over the status.
func judge(req *backend.Request, a *answer) (*backend.Response, *errcode.Error) {
	if !hasContent(a.status) {
		return nil, refused(req, a)
	}
	part := a.status == http.StatusPartialContent
	mediaType, _, _ := strings.Cut(a.header.Get("Content-Type"), ";")
	mayHaveRanges := part || a.ranged
	if mayHaveRanges && strings.EqualFold(strings.TrimSpace(mediaType), "multipart/byteranges") {
		return nil, badRange("server sent multiple ranges, expected one")
	}
	cr, e := rangeOf(a)
	switch {
	case e != nil && a.ranged:
		return nil, e
	case e != nil && part && len(a.header["Content-Range"]) > 0:
		return nil, badRange("server sent a range, expected the whole file")
	case e != nil, cr == nil:
		return judgeWhole(req, a)
	case cr.whole() && (!a.ranged || !part || req.Offset > 0):
		a.length = cr.length() // Content-Length may be missing
		return judgeWhole(req, a)
	case !a.ranged:
		return nil, badRange("server sent a range, expected the whole file")
	}
	return judgePart(req, a, *cr)
}

// rangeOf returns the range of the content that a response holds, or nil if nothing marks the
// response as partial.
func rangeOf(a *answer) (*contentRange, *errcode.Error) {
	values := a.header.Values("Content-Range")
	if len(values) == 0 && a.status != http.StatusPartialContent {
		return nil, nil
	}
	if len(values) != 1 {
		return nil, badRange(fmt.Sprintf("response has %d Content-Range headers", len(values)))
	}
	cr, ok := parseContentRange(values[0])
	switch {
	case !ok || cr.First < 0:
		return nil, badRange("response has an invalid Content-Range")
	case a.length >= 0 && a.length != cr.length():
		return nil, badRange("Content-Length does not match Content-Range")
	case a.length < 0 && (a.status != http.StatusPartialContent || encodingOf(a.header) != ""):
		// The range can't be trusted without a length: the body may be the whole file, or it may have been compressed
		// in transit so that the offsets no longer apply.
		return nil, badRange("response has no length")
	}
	return &cr, nil
}

// judgeWhole validates a response that holds the whole content. Even if the request had an offset,
// the result starts at byte 0 and carries the response's own validator. The caller decides whether
// to use it.
func judgeWhole(req *backend.Request, a *answer) (*backend.Response, *errcode.Error) {
	r := response(a)
	r.Size = a.length
	r.Length = a.length
	// Some servers respond to a range that covers the whole content as if no range had been
	// requested, so rely on Accept-Ranges. Only GET supports ranges (RFC 9110, section 14.2),
	// whatever the response claims.
	r.Ranges = req.Offset == 0 && req.IsGET() && strings.EqualFold(a.header.Get("Accept-Ranges"), "bytes")
	if req.Offset > 0 && a.ranged {
		return r, nil
	}
	if e := backend.CheckVersion(req.Validator, r.Validator); e != nil {
		return nil, e
	}
	if content.SizesDiffer(req.Size, r.Size) {
		return nil, backend.Changed(fmt.Sprintf("size is %d bytes, expected %d", r.Size, req.Size))
	}
	return r, nil
}

// errUnlabeled is the cause reported for a partial response without an ETag or Last-Modified.
var errUnlabeled = errors.New("no validator")

// judgePart validates a partial response (RFC 9110, section 15.3.7).
func judgePart(req *backend.Request, a *answer, cr contentRange) (*backend.Response, *errcode.Error) {
	r := response(a)
	if e := backend.CheckVersion(req.Validator, r.Validator); e != nil {
		return nil, e
	}
	if backend.LacksVersion(req.Validator, r.Validator) && !a.conditional {
		e := badRange("response has no ETag or Last-Modified to identify the file version")
		e.Err = errUnlabeled
		return nil, e
	}
	if e := checkTotal(req, cr); e != nil {
		return nil, e
	}
	switch {
	case cr.First != req.Offset:
		return nil, badRange(fmt.Sprintf("response starts at byte %d, expected %d", cr.First, req.Offset))
	case req.Length >= 0 && cr.length() > req.Length:
		return nil, badRange(fmt.Sprintf("response has %d bytes, expected %d", cr.length(), req.Length))
	case cr.Total < 0 && req.Size < 0:
		// Reject the range if the file size is unknown, because we could not tell whether more bytes follow it.
		return nil, badRange("response does not include the file size")
	}
	r.Offset = cr.First
	r.Length = cr.length()
	r.Ranges = true
	r.Size = cr.Total
	if r.Size < 0 {
		r.Size = req.Size
	}
	return r, nil
}

// checkTotal compares the expected file size with the total size in a Content-Range, or with the end of the range if
// the total is unknown. If the size differs but the strong ETag is the same, that is reported as a server error rather
// than as a changed file.
func checkTotal(req *backend.Request, cr contentRange) *errcode.Error {
	total := max(cr.Total, cr.Last+1)
	mayFit := cr.Total < 0 && total < req.Size
	if req.Size < 0 || total == req.Size || mayFit {
		return nil
	}
	text := fmt.Sprintf("size is %d bytes, expected %d", total, req.Size)
	if req.Validator.ETag != "" && req.Validator.Strong() {
		return badRange("response is inconsistent with an earlier one: " + text)
	}
	return backend.Changed(text)
}

// response returns a Response with the fields that all accepted responses have in common.
func response(a *answer) *backend.Response {
	r := &backend.Response{
		Validator:   validatorOf(a.header, a.now),
		Size:        content.UnknownSize,
		Length:      content.UnknownSize,
		ContentType: a.header.Get("Content-Type"),
	}
	r.Validator.Resource = a.resource
	if t, err := http.ParseTime(r.Validator.LastModified); err == nil {
		r.ModTime = t
	}
	return r
}

func badRange(message string) *errcode.Error {
	return &errcode.Error{Code: errcode.Range, Message: message}
}
