package network

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

// Exchange is one request and its response. Its context lives until the body is closed; a timeout
// interrupts a blocked read by canceling the context.
type Exchange struct {
	Context context.Context
	cancel  context.CancelCauseFunc
	trace   httptrace.ClientTrace
	// host is the request's target. proxy is "" for a direct connection.
	host, proxy string
	// Response is nil until the response arrives.
	Response *http.Response
	isHEAD   atomic.Bool
	// pass is nil unless the request was admitted by a host limiter.
	pass atomic.Pointer[hostgate.Pass]
	// The following fields are set by the transport's goroutines. handshakeFailed reports whether a TLS handshake
	// failed. conn is the connection in use, and before is the number of bytes that had been written to it when the
	// request began.
	handshakeFailed atomic.Bool
	conn            atomic.Pointer[endConn]
	before          atomic.Int64
	// underTLS is nil unless the exchange uses TLS.
	underTLS atomic.Pointer[underTLS]
	// Informed is called for each informational response to an upload.
	Informed func(status int, header http.Header)
	// TooSlow, if not nil, is called when the body is aborted because it stalled or is too slow.
	TooSlow func()
	// most is the response timeout, measured from when the request has been fully sent, or 0 for no limit. silence is
	// the timer that enforces it.
	most           time.Duration
	silence        *time.Timer
	sent, answered atomic.Bool
	// resent is set if the whole request was written more than once.
	resent atomic.Bool
	// mayStream allows HTTP/2. offersHTTP2, if not nil, gets the request's new connections on which the server chooses
	// it. streamLost is set if the request failed for a reason that may not apply to HTTP/1.1.
	mayStream   bool
	offersHTTP2 atomic.Pointer[streamHost]
	streamLost  atomic.Bool
	// refused is set if the request failed because the server accepts no further connection.
	refused bool
}

// NewExchange starts a request to a host. proxy is "" for a direct connection.
func NewExchange(ctx context.Context, host, proxy string) *Exchange {
	x := &Exchange{host: host, proxy: proxy}
	ctx, x.cancel = context.WithCancelCause(ctx)
	x.trace = httptrace.ClientTrace{
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			if err != nil {
				x.handshakeFailed.Store(true)
			}
		},
		GotConn: func(info httptrace.GotConnInfo) { x.took(info.Conn) },
		WroteRequest: func(info httptrace.WroteRequestInfo) {
			if x.sent.Swap(info.Err == nil) {
				x.resent.Store(true)
			}
			x.wait()
		},
		// A server may send any number of 1xx responses (RFC 9110, section 15.2).
		Got1xxResponse: func(status int, header textproto.MIMEHeader) error {
			x.wait()
			if x.Informed != nil {
				x.Informed(status, http.Header(header))
			}
			return nil
		},
	}
	x.Context = httptrace.WithClientTrace(withScope(ctx, func(s *scope) { s.exchange = x }), &x.trace)
	return x
}

// Cancel aborts the exchange. The cause may be nil.
func (x *Exchange) Cancel(cause error) {
	x.cancel(cause)
	x.pass.Load().Leave()
}

// passOf returns the host limiter's permit for the request that triggered a dial, or nil if there is none.
func passOf(ctx context.Context) *hostgate.Pass {
	if x := scopeOf(ctx).exchange; x != nil {
		return x.pass.Load()
	}
	return nil
}

// offerOf returns the host that takes a new HTTP/2 connection, or nil if the request that triggered a dial needs
// HTTP/1.1.
func offerOf(ctx context.Context) *streamHost {
	if x := scopeOf(ctx).exchange; x != nil {
		return x.offersHTTP2.Load()
	}
	return nil
}

// Enter blocks until the context's host limiter, if any, admits the request. The limiter slot is released when the
// response ends or Cancel is called.
func (x *Exchange) Enter(u *url.URL) error {
	pass, err := hostgate.Enter(x.Context, hostgate.Request{Host: hostlimit.Key(x.host), Subject: u.RequestURI(), MayStream: x.mayStream})
	if err != nil {
		return x.Explain(err)
	}
	x.pass.Store(pass)
	if pass.Waited() == 0 {
		return nil
	}
	if e := refusedMeanwhile(x.Context); e != nil {
		return e
	}
	return nil
}

// Pass returns the host limiter's permit, or nil if there is none.
func (x *Exchange) Pass() *hostgate.Pass { return x.pass.Load() }

// Result returns the host limiter's permit and the HTTP status, from which [hostgate.RepeatForbidden] decides whether
// to retry. If a password that the server has never accepted gets a 403, the permit is nil, so that a possibly wrong
// password is not sent again.
func (x *Exchange) Result() (_ *hostgate.Pass, status int) {
	status = x.Response.StatusCode
	if status == http.StatusForbidden && isUnverified(x.Context) {
		return nil, status
	}
	return x.pass.Load(), status
}

// Expect sets the response timeout. The exchange is canceled if the server does not respond within that time after the
// request is fully sent. An informational (1xx) response restarts the timer.
func (x *Exchange) Expect(most time.Duration) {
	x.most = most
	x.silence = time.AfterFunc(most, panics.Guard(x.Context, func() {
		if !x.answered.Load() {
			x.Cancel(ErrNoAnswer)
		}
	}))
	x.silence.Stop()
}

// wait restarts the response timer.
func (x *Exchange) wait() {
	if x.most > 0 && x.sent.Load() && !x.answered.Load() {
		x.silence.Reset(x.most)
		HoldLogins(x.Context, x.most)
	}
}

// Heard stops the response timer. Call it when the response arrives or the request fails.
func (x *Exchange) Heard() {
	x.answered.Store(true)
	x.silence.Stop()
}

func (x *Exchange) took(conn net.Conn) {
	if c, ok := conn.(*httpConn); ok {
		c.expect(x.pass.Load(), x.isHEAD.Load())
		if secured, ok := c.Conn.(*tls.Conn); ok {
			below, _ := secured.NetConn().(*underTLS) // nil for TLS to a proxy
			x.underTLS.Store(below)
		}
	}
	if c := innermost(conn); c != nil {
		x.before.Store(c.written.Load())
		x.conn.Store(c)
	}
}

// Wrote reports whether any part of the request was written, in which case the server may have executed it.
func (x *Exchange) Wrote() bool {
	c := x.conn.Load()
	return c != nil && c.written.Load() > x.before.Load()
}

// Resent reports whether the request was sent again, because its first connection was lost without a response.
func (x *Exchange) Resent() bool { return x.resent.Load() }

// StreamLost reports whether the request or its body failed over HTTP/2, and may succeed over HTTP/1.1.
func (x *Exchange) StreamLost() bool { return x.streamLost.Load() }

// Explain converts an error from this exchange to an *errcode.Error.
func (x *Exchange) Explain(err error) *errcode.Error {
	return failure{err: err, cause: context.Cause(x.Context), host: x.host, proxy: x.proxy, handshake: x.handshakeFailed.Load()}.classify()
}

// Discard discards an unwanted response. A short body is read, within limits, so that the
// connection can be reused.
func (x *Exchange) Discard() {
	left := x.Response.ContentLength
	if left < 0 && !x.Response.Close { // many servers send their error pages in chunks
		left = maxDrain
	}
	x.drain(left)
	x.close(x.Response.Body, nil)
}

// close closes the body and ends the exchange.
func (x *Exchange) close(body io.Closer, cause error) {
	if x.Response.ProtoMajor == 1 {
		// Cancel first, to drop a connection that has unread data. Otherwise net/http would go on reading it in the
		// background, and a server that allows one connection could refuse the next request. SFTP and FTP would
		// mistake the cancellation for a stall.
		x.Cancel(cause)
	}
	_ = body.Close() // the bytes were delivered or abandoned
	x.Cancel(cause)
}

// drain discards the rest of the response body, provided that it is short and arrives promptly. left is the number of
// unread bytes.
func (x *Exchange) drain(left int64) {
	if left < 0 || left > maxDrain {
		return
	}
	t := time.AfterFunc(drainTimeout, func() { x.Cancel(errDrain) })
	defer t.Stop()
	// After an error, the connection is simply not reused.
	_, _ = io.CopyN(io.Discard, x.Response.Body, maxDrain+1)
}

var errDrain = errors.New("timed out waiting for the rest of the body")
