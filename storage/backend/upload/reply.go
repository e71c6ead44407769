package upload

import (
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/dunglas/httpsfv"

	"godwit/internal/network"
	"godwit/internal/network/answers"
	"godwit/internal/network/location"
	"godwit/panics"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

// MaxAnswer is how much of the body of an answer to an upload is kept, in bytes.
const MaxAnswer = 64 << 10

// answerTimeout is how long the whole of an answer to an upload may take. Some
// services begin it before they have put the parts of an object together.
const answerTimeout = 15 * time.Minute

// Reply is a complete answer to one request of an upload.
type Reply struct {
	URL    *url.URL
	Status int
	Header http.Header
	Body   []byte
	// size of the whole body, or content.UnknownSize.
	size int64
	// Broken: the body did not come whole. sent: some of the content was sent to
	// have the answer. left is how many bytes were not.
	Broken, sent bool
	Left         int64
}

// OK tells that the status is a success.
func (r *Reply) OK() bool { return r.Status >= 200 && r.Status < 300 }

// Accepted tells that the request was carried out. 303 says so too, and where to
// look for what came of it (RFC 9110, section 15.4.4).
func (r *Reply) Accepted() bool { return r.OK() || r.Status == http.StatusSeeOther }

// whole is the reply, unless it takes content that it did not wait for without
// saying that it needs no more.
func (r *Reply) whole() (*Reply, *Failure) {
	if !r.Accepted() || r.Left == 0 || Complete(r.Header) {
		return r, nil
	}
	return nil, r.Failed(errcode.UploadIncomplete, "the server answered %d when %d bytes were still to be sent", r.Status, r.Left)
}

// Answer is what users see of a reply.
func (r *Reply) Answer() *Answer {
	return &Answer{Shown: answers.Shown(r.URL, r.Status, r.Header), Body: r.Body, Size: r.size}
}

// Located is the answer with where the result is to be found, without a query.
func (r *Reply) Located() *Answer {
	a := r.Answer()
	if locations := r.Header["Location"]; len(locations) == 1 {
		if u, e := location.Resolve(r.URL, locations[0]); e == nil {
			a.Shown.Headers = append(a.Shown.Headers, remote.Header{Name: "Location", Value: locator.RedactURL(u.String())})
		}
	}
	return a
}

// Failed is the failure of an answer that is of no use.
func (r *Reply) Failed(code errcode.Code, format string, args ...any) *Failure {
	e := SendError(errcode.Errorf(code, format, args...), r.URL)
	e.Status = r.Status
	return &Failure{Err: e, Sent: r.sent, Answer: r.Answer()}
}

// Forgotten is the failure of an answer that says that there is no such upload.
func (r *Reply) Forgotten() *Failure {
	f := r.Failed(errcode.SessionLost, "the server no longer knows the upload: it answered %d", r.Status)
	f.Lost = true
	return f
}

// Refused is the failure of a reply that does not take what was sent. Whether a
// server that broke down has carried the request out nobody knows.
func (r *Reply) Refused() *Failure {
	e := answers.Refusal(r.Status, r.Header, time.Now())
	switch r.Status {
	case http.StatusRequestEntityTooLarge:
		e.Code = errcode.UploadTooLarge
	case http.StatusInsufficientStorage, http.StatusRequestedRangeNotSatisfiable:
		e.Code, e.Message, e.RetryAfter = errcode.Status, answers.StatusText(r.Status), 0
	}
	f := &Failure{Err: SendError(e, r.URL), Sent: r.sent, Answer: r.Answer()}
	switch r.Status {
	case http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout:
		f.Unknown = true
	default:
		// Proxies have statuses of their own for a server that broke down.
		f.Unknown = r.Status >= 500 && http.StatusText(r.Status) == ""
	}
	return f
}

// read takes what is kept of an answer's body. That the rest does not come is no
// failure: the status counts.
func (r *Reply) read(x *network.Exchange, stall time.Duration) {
	most := time.AfterFunc(answerTimeout, panics.Guard(x.Context, func() { x.Cancel(network.ErrStall) }))
	defer most.Stop()
	watch := time.AfterFunc(stall, panics.Guard(x.Context, func() { x.Cancel(network.ErrStall) }))
	defer watch.Stop()
	body, err := io.ReadAll(io.LimitReader(&touching{x.Response.Body, watch, stall}, MaxAnswer+1))
	r.Body, r.size, r.Broken = body, x.Response.ContentLength, err != nil
	switch {
	case len(body) > MaxAnswer:
		r.Body = body[:MaxAnswer]
	case err == nil:
		r.size = int64(len(body))
	}
}

// touching starts a timer anew at each read.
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

// Complete tells that Upload-Complete is the Boolean true.
func Complete(h http.Header) bool {
	item, err := httpsfv.UnmarshalItem(h.Values("Upload-Complete"))
	if err != nil {
		return false
	}
	yes, ok := item.Value.(bool)
	return ok && yes
}
