package httpupload

import (
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/dunglas/httpsfv"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// answerTimeout is the timeout for reading an upload's whole response. Some services start responding before they
// assemble the object's parts.
const answerTimeout = 15 * time.Minute

// Reply is a complete response to one request of an upload.
type Reply struct {
	URL    *url.URL
	Status int
	Header http.Header
	Body   []byte
	// size is the length of the whole body, or content.UnknownSize.
	size int64
	// Broken is set if the response body is incomplete. sent is set if some content was sent before the response
	// arrived. Left is the number of unsent bytes.
	Broken, sent bool
	Left         int64
	// elsewhere is set if URL's origin differs from the upload's.
	elsewhere bool
	// exchange is the completed HTTP round trip that produced this reply.
	exchange *network.Exchange
}

// OK reports whether the status is 2xx.
func (r *Reply) OK() bool { return r.Status >= 200 && r.Status < 300 }

// Accepted reports whether the request was executed: the status is 2xx, or a 303 that points to the result (RFC 9110,
// section 15.4.4).
func (r *Reply) Accepted() bool { return r.OK() || r.Status == http.StatusSeeOther }

// whole checks that a successful response did not arrive too early. It returns a failure if some content was still
// unsent and the server did not declare the upload complete. Otherwise it returns r.
func (r *Reply) whole() (*Reply, *upload.Failure) {
	if !r.Accepted() || r.Left == 0 || declaresComplete(r.Header) {
		return r, nil
	}
	if r.Status == http.StatusOK && content.IsPage(r.Header.Get("Content-Type")) {
		return nil, r.Failed(errcode.Status, "upload was interrupted by an HTML response; the server or a captive portal may require a login")
	}
	return nil, r.Failed(errcode.UploadIncomplete, "server responded with %d while %d bytes were still unsent", r.Status, r.Left)
}

// Answer returns the user-visible part of the reply.
func (r *Reply) Answer() *upload.Answer {
	return &upload.Answer{Redacted: network.RedactedResponse(r.URL, r.Status, r.Header), Body: r.Body, Size: r.size}
}

// Located is like Answer, but also includes the Location header, which points to the result of the upload. The query is
// removed from that URL.
func (r *Reply) Located() *upload.Answer {
	a := r.Answer()
	if locations := r.Header["Location"]; len(locations) == 1 {
		if u, e := network.ResolveLocation(r.URL, locations[0]); e == nil {
			a.Redacted.Headers = append(a.Redacted.Headers, place.Header{
				Name:  "Location",
				Value: place.RedactURL(u.String()),
			})
		}
	}
	return a
}

// Failed returns the failure for an unusable response.
func (r *Reply) Failed(code errcode.Code, format string, args ...any) *upload.Failure {
	e := upload.SendError(errcode.Errorf(code, format, args...), r.URL)
	e.Status = r.Status
	return &upload.Failure{Err: e, Sent: r.sent, Answer: r.Answer()}
}

// Forgotten returns the failure for a response indicating that the upload no longer exists.
func (r *Reply) Forgotten() *upload.Failure {
	f := r.Failed(errcode.SessionLost, "upload no longer exists on the server (status %d)", r.Status)
	f.Lost = true
	return f
}

// Refused returns the failure for an error response. After a server or gateway failure, the outcome of the request is
// marked as unknown.
func (r *Reply) Refused() *upload.Failure {
	e := network.StatusError(r.Status, r.Header, time.Now())
	switch r.Status {
	case http.StatusUnauthorized:
		if r.elsewhere {
			e.Message += " at " + originOf(r.URL)
		}
	case http.StatusRequestEntityTooLarge:
		e.Code = errcode.UploadTooLarge
	case http.StatusInsufficientStorage, http.StatusRequestedRangeNotSatisfiable:
		e.Code = errcode.Status
		e.Message = network.StatusText(r.Status)
		e.RetryAfter = 0
	}
	f := &upload.Failure{Err: upload.SendError(e, r.URL), Sent: r.sent, Answer: r.Answer()}
	switch r.Status {
	case http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout:
		f.Unknown = true
	default:
		// Proxies use nonstandard 5xx statuses to report that the server behind them has failed.
		f.Unknown = r.Status >= 500 && http.StatusText(r.Status) == ""
	}
	return f
}

// read reads up to upload.MaxAnswer bytes of the response body. An incomplete body is not a failure, because the status
// determines the outcome.
func (r *Reply) read(x *network.Exchange, stall time.Duration) {
	most := time.AfterFunc(answerTimeout, panics.Guard(x.Context, func() { x.Cancel(network.ErrStall) }))
	defer most.Stop()
	watch := time.AfterFunc(stall, panics.Guard(x.Context, func() { x.Cancel(network.ErrStall) }))
	defer watch.Stop()
	body, err := io.ReadAll(io.LimitReader(&touching{x.Response.Body, watch, stall}, upload.MaxAnswer+1))
	r.Body = body
	r.size = x.Response.ContentLength
	r.Broken = err != nil
	switch {
	case len(body) > upload.MaxAnswer:
		r.Body = body[:upload.MaxAnswer]
	case err == nil:
		r.size = int64(len(body))
	}
}

// touching is a reader that resets a timer on every read.
type touching struct {
	io.Reader
	timer *time.Timer
	after time.Duration
}

// Read implements io.Reader.
func (t *touching) Read(p []byte) (int, error) {
	t.timer.Reset(t.after)
	return t.Reader.Read(p)
}

// declaresComplete reports whether the Upload-Complete header is set to true.
func declaresComplete(h http.Header) bool {
	item, err := httpsfv.UnmarshalItem(h.Values("Upload-Complete"))
	yes, _ := item.Value.(bool)
	return err == nil && yes
}
