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
	"sync/atomic"
	"time"

	"godwit/panics"
	"godwit/transfer/errcode"
)

// Exchange is one request and its answer. Its context lives until the body is
// closed; canceling it is how a time-out reaches a blocked read.
type Exchange struct {
	Context context.Context
	Cancel  context.CancelCauseFunc
	// host is asked, through a proxy if that is not "".
	host, proxy string
	// Response is nil until there is one.
	Response *http.Response
	isHEAD   atomic.Bool
	// The transport's own goroutines set what follows: whether a handshake
	// failed, the connection in use, and how many bytes were written to it before
	// this.
	handshakeFailed atomic.Bool
	conn            atomic.Pointer[endConn]
	before          atomic.Int64
	// Informed is told of informational answers of an upload.
	Informed func(status int, header http.Header)
	// most is how long the server may say nothing once it has the whole request,
	// which silence measures; 0 for any time.
	most           time.Duration
	silence        *time.Timer
	sent, answered atomic.Bool
}

// NewExchange begins a request to a host, through a proxy if that is not "".
func NewExchange(ctx context.Context, host, proxy string) *Exchange {
	x := &Exchange{host: host, proxy: proxy}
	ctx, x.Cancel = context.WithCancelCause(ctx)
	x.Context = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			if err != nil {
				x.handshakeFailed.Store(true)
			}
		},
		GotConn: func(info httptrace.GotConnInfo) { x.took(info.Conn) },
		WroteRequest: func(info httptrace.WroteRequestInfo) {
			x.sent.Store(info.Err == nil)
			x.wait()
		},
		// There may be any number of them (RFC 9110, section 15.2).
		Got1xxResponse: func(status int, header textproto.MIMEHeader) error {
			x.wait()
			if x.Informed != nil {
				x.Informed(status, http.Header(header))
			}
			return nil
		},
	})
	return x
}

// Expect ends the exchange if the server, once it has the whole request, says
// nothing for so long. An informational answer says that it is at work.
func (x *Exchange) Expect(most time.Duration) {
	x.most = most
	x.silence = time.AfterFunc(most, panics.Guard(x.Context, func() {
		if !x.answered.Load() {
			x.Cancel(ErrNoAnswer)
		}
	}))
	x.silence.Stop()
}

// wait begins the time for an answer anew.
func (x *Exchange) wait() {
	if x.most > 0 && x.sent.Load() && !x.answered.Load() {
		x.silence.Reset(x.most)
	}
}

// Heard ends that time: there is an answer, or there will be none.
func (x *Exchange) Heard() {
	x.answered.Store(true)
	x.silence.Stop()
}

func (x *Exchange) took(conn net.Conn) {
	if c, ok := conn.(*httpConn); ok {
		c.expect(x.isHEAD.Load())
	}
	if c := innermost(conn); c != nil {
		x.before.Store(c.written.Load())
		x.conn.Store(c)
	}
}

// Wrote tells that some of the request was written, so that the server may
// have carried it out.
func (x *Exchange) Wrote() bool {
	c := x.conn.Load()
	return c != nil && c.written.Load() > x.before.Load()
}

// Explain turns an error of this exchange into an *errcode.Error.
func (x *Exchange) Explain(err error) *errcode.Error {
	return failure{err: err, cause: context.Cause(x.Context), host: x.host, proxy: x.proxy, handshake: x.handshakeFailed.Load()}.classify()
}

// Discard gets rid of an answer that is not wanted. A short body is read, within
// bounds, because its connection is worth more.
func (x *Exchange) Discard() {
	x.drain(x.Response.ContentLength)
	_ = x.Response.Body.Close()
	x.Cancel(nil)
}

// drain reads left more bytes, if they are few and come at once.
func (x *Exchange) drain(left int64) {
	if left < 0 || left > maxDrain {
		return
	}
	t := time.AfterFunc(drainTimeout, func() { x.Cancel(errDrain) })
	defer t.Stop()
	// Whatever goes wrong shows in the connection not being used again.
	_, _ = io.CopyN(io.Discard, x.Response.Body, maxDrain+1)
}

var errDrain = errors.New("the rest of the body did not come")
