package network

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"

	"godwit/internal/panics"
)

// SmallResponse is the size in bytes up to which a response shares its connection with later requests. A host whose
// responses are larger on average gets HTTP/1.1.
const SmallResponse = 512 << 10

// dialWait is how long a small read waits for a connection of its own before it shares one. A firewall may drop the
// attempts beyond its limit without a response.
const dialWait = time.Second

var (
	errUseStream  = errors.New("an HTTP/2 connection is available")
	errStreamLost = errors.New("HTTP/2 request failed")
)

// streamer sends the HTTPS request of an exchange: as a stream if it may be one, and otherwise over HTTP/1.1.
type streamer struct {
	x      *Exchange
	host   *streamHost
	pooled *http.Transport
}

// RoundTrip implements [http.RoundTripper].
func (s streamer) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := s.send(r)
	if err != nil {
		return nil, err
	}
	pass := s.x.pass.Load()
	if response.ProtoMajor == 1 {
		pass.Unshare()
	}
	pass.AllowStreams(s.host.observe(response))
	return response, nil
}

func (s streamer) send(r *http.Request) (*http.Response, error) {
	room := s.x.pass.Load().StreamConns()
	if room == 0 || !s.host.takesStreams() {
		return s.pooled.RoundTrip(r)
	}
	if c := s.host.reserve(room, true); c != nil {
		return s.stream(c, r)
	}
	response, err := s.dial(r)
	if !errors.Is(err, errUseStream) {
		return response, err
	}
	if r.GetBody != nil { // the transport has closed the body
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
	if c := s.host.reserve(room, false); c != nil {
		return s.stream(c, r)
	}
	s.x.streamLost.Store(true)
	return nil, errStreamLost
}

// dial passes the request to the HTTP/1.1 transport, whose dialer offers HTTP/2 if the request has company. A server
// that declines therefore costs no extra connection. dial returns errUseStream if the request should use HTTP/2.
func (s streamer) dial(r *http.Request) (*http.Response, error) {
	defer s.host.dialing.Add(-1) // reserve has counted the request
	if !s.x.pass.Load().IsAlone() {
		s.x.offersHTTP2.Store(s.host)
	}
	ctx, cancel := context.WithCancelCause(r.Context()) // ends with the exchange
	defer s.watchDial(ctx, cancel).Stop()
	response, err := s.pooled.RoundTrip(r.WithContext(ctx))
	if err != nil {
		cancel(nil)
	}
	return response, err
}

// watchDial cancels a request that waits too long for its connection, as soon as it can share another.
func (s streamer) watchDial(ctx context.Context, cancel context.CancelCauseFunc) *time.Timer {
	return time.AfterFunc(dialWait, panics.Guard(ctx, func() {
		switch {
		case ctx.Err() != nil, s.x.conn.Load() != nil:
		case s.host.mayShare():
			cancel(errUseStream)
		default:
			s.watchDial(ctx, cancel)
		}
	}))
}

// stream sends the request over a connection on which a stream is reserved.
func (s streamer) stream(c *streamConn, r *http.Request) (*http.Response, error) {
	if !s.x.pass.Load().Use(c.counted) {
		// The host limiter has just evicted the connection, which would look idle to all requests until it notices.
		_ = c.Close()
		return nil, refusedError{net.ErrClosed}
	}
	httptrace.ContextClientTrace(r.Context()).GotConn(httptrace.GotConnInfo{Conn: c.socket, Reused: true})
	response, err := c.RoundTrip(r)
	if err == nil && s.host.isRejection(response.StatusCode) {
		_ = response.Body.Close()
		err = errStreamLost
	}
	if err != nil {
		// Servers end a connection after some number of requests, and drop those that are on their way.
		isRetired := c.served.Load() && c.Available() == 0
		s.fail(!isRetired)
		return nil, err
	}
	c.served.Store(true)
	s.host.accepts(c.Available() + c.InFlight())
	if response.Body != http.NoBody {
		b := &streamBody{ReadCloser: response.Body, streamer: s, conn: c}
		b.grow(response.ContentLength)
		response.Body = b
	}
	return response, nil
}

// fail records that the stream has failed, unless it was canceled for a reason other than a timeout.
func (s streamer) fail(avoidHTTP2 bool) {
	cause := context.Cause(s.x.Context)
	if cause != nil && !errors.Is(cause, ErrStall) && !errors.Is(cause, ErrNoAnswer) {
		return
	}
	s.x.streamLost.Store(!errors.Is(cause, ErrNoAnswer)) // --first-byte-timeout is final
	if avoidHTTP2 {
		s.host.avoid()
		s.x.pass.Load().AllowStreams(0)
	}
}

// streamBody is the body of an HTTP/2 response. If it turns out to be large, its connection gets no more streams.
type streamBody struct {
	io.ReadCloser
	streamer streamer
	conn     *streamConn
	read     int64
	large    sync.Once
}

// grow records that the body has at least size bytes.
func (b *streamBody) grow(size int64) {
	if size <= SmallResponse {
		return
	}
	b.large.Do(func() {
		b.conn.large.Add(1)
		ctx := b.streamer.x.Context
		context.AfterFunc(ctx, panics.Guard(ctx, func() { b.conn.large.Add(-1) }))
		b.streamer.x.pass.Load().Unshare()
	})
}

// Read implements io.Reader.
func (b *streamBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read += int64(n)
	b.grow(b.read)
	if err != nil && !errors.Is(err, io.EOF) {
		b.streamer.fail(true)
	}
	return n, err
}
