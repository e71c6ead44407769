package hostgate

import (
	"context"
	"io"
	"net/http"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/hostlimit"
)

// Respond reports an HTTP response to the gate. It wraps the body so that the request is released when the body reaches
// EOF or is closed, or when ctx is done. A nonzero retryAfter pauses all requests with the same login for that long.
func (p *Pass) Respond(ctx context.Context, resp *http.Response, retryAfter time.Duration) {
	if p == nil {
		return
	}
	if outcome := outcomeOf(p.gate.host, resp.StatusCode, retryAfter); outcome != hostlimit.Forbidden || !p.beforeGET {
		p.report(hostlimit.Event{Outcome: outcome, RetryAfter: retryAfter})
	}
	if resp.Body == http.NoBody {
		p.Leave()
		return
	}
	stop := context.AfterFunc(ctx, panics.Guard(ctx, p.Leave))
	p.markUnread()
	resp.Body = responseBody{watchedBody{ReadCloser: resp.Body, pass: p}, stop}
}

func outcomeOf(host hostlimit.Key, status int, retryAfter time.Duration) hostlimit.Outcome {
	switch {
	case status == http.StatusTooManyRequests, status == http.StatusForbidden && retryAfter > 0:
		return hostlimit.TooManyRequests
	case status == http.StatusServiceUnavailable:
		return hostlimit.Unavailable
	case status == http.StatusForbidden && !host.IsBucket():
		// A bucket returns 403 for a missing object if the credentials lack list permission, so a 403 from a bucket
		// does not indicate throttling.
		return hostlimit.Forbidden
	}
	return hostlimit.Served
}

// Watch wraps a response body to track how long it has gone unread. The gate uses this to detect a deadlock in which
// the code that should read the body is itself waiting at a gate.
func (p *Pass) Watch(body io.ReadCloser) io.ReadCloser {
	if p == nil {
		return body
	}
	p.markUnread()
	return watchedBody{ReadCloser: body, pass: p}
}

func (p *Pass) markUnread() { p.unreadSince.Store(int64(time.Since(p.began))) }

type watchedBody struct {
	io.ReadCloser
	pass *Pass
}

func (b watchedBody) Read(p []byte) (int, error) {
	b.pass.unreadSince.Store(awaitsServer)
	defer b.pass.markUnread()
	return b.ReadCloser.Read(p)
}

type responseBody struct {
	watchedBody
	stop func() bool
}

func (b responseBody) Read(p []byte) (int, error) {
	n, err := b.watchedBody.Read(p)
	if err != nil {
		b.pass.Leave()
	}
	return n, err
}

func (b responseBody) Close() error {
	b.stop()
	defer b.pass.Leave()
	return b.ReadCloser.Close()
}
