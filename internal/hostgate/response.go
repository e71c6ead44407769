package hostgate

import (
	"context"
	"io"
	"net/http"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/hostlimit"
)

// Respond reports an HTTP response to the gate. It wraps the body, so that the request leaves the gate when
// the body ends or is closed, or when ctx ends. If retryAfter is not 0, no request of the same login begins
// for that time.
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
		// A bucket responds with 403 for each missing object if the login may not list it, so a 403 from a
		// bucket is no sign of throttling.
		return hostlimit.Forbidden
	}
	return hostlimit.Served
}

// Watch wraps a body, so that the gate knows since when the body has not been read. The body's reader may be
// waiting at a gate itself, and the gate needs that time to detect the deadlock.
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
