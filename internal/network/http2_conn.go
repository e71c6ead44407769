package network

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
)

const (
	// streamWindow and connWindow limit the bytes that have arrived but are not read yet. One unread response leaves
	// room for the others.
	streamWindow = 2 << 20
	connWindow   = 2 * streamWindow
	// A quiet connection gets a ping after pingAfter, and is closed after a whole watchInterval without a byte. A server
	// that answers only pings and HTTP/1.1 is given up after muteAfter.
	pingAfter     = 1500 * time.Millisecond
	watchInterval = 4 * time.Second
	muteAfter     = 3 * watchInterval
	// maxStreamIdle limits the idle timeout, because idle connections are pinged too.
	maxStreamIdle = 10 * time.Second
)

// streamConn is an HTTP/2 client connection.
type streamConn struct {
	*http.ClientConn
	socket  *tls.Conn
	counted *hostgate.Conn
	// served is set after the first response. large counts the large responses in progress.
	served atomic.Bool
	large  atomic.Int32
}

func (c *streamConn) hasRoom() bool {
	return c.large.Load() == 0 && c.Available() > 0 && c.Err() == nil
}

// adopt takes over a connection on which the server has chosen HTTP/2.
func (h *streamHost) adopt(ctx context.Context, config *Config, address string, conn countedTLS) {
	transport := &http.Transport{
		DialTLSContext:         func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		MaxResponseHeaderBytes: config.MaxHeaderBytes,
		DisableCompression:     true,
		IdleConnTimeout:        min(config.IdleTimeout, maxStreamIdle),
		Protocols:              new(http.Protocols),
		HTTP2: &http.HTTP2Config{
			MaxReceiveBufferPerStream:     streamWindow,
			MaxReceiveBufferPerConnection: connWindow,
			SendPingTimeout:               pingAfter,
			PingTimeout:                   max(config.StallTimeout, defaultHeaderTimeout), // watch and the bodies decide
		},
	}
	transport.Protocols.SetHTTP2(true)
	client, err := transport.NewClientConn(ctx, "https", address)
	if err != nil {
		_ = conn.Close()
		h.avoid()
		return
	}
	c := &streamConn{ClientConn: client, socket: conn.Conn, counted: conn.counted}
	passOf(ctx).Share(c.counted)
	c.counted.Opened(Socket(c.socket))
	h.watch(c, watchInterval)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.prune()
	h.conns = append(h.conns, c)
}

// watch closes a connection once it is silent, so that its requests are sent again. It counts bytes rather than
// responses to pings, which a slow link delays. The usual timeouts apply to a large response, which may not be resumable,
// and on a full link, where TCP pauses after repeated losses. age is how old the connection will be at the next check.
func (h *streamHost) watch(c *streamConn, age time.Duration) {
	time.AfterFunc(watchInterval, panics.Guard(context.Background(), func() {
		below, _ := c.socket.NetConn().(*underTLS)
		isSilent := !below.received.Swap(false) && c.large.Load() == 0 && !c.counted.LinkIsFull()
		switch {
		case c.Err() != nil:
		case isSilent, h.answersOnlyHTTP1(age):
			h.avoid()
			_ = below.Close()
		default:
			h.watch(c, age+watchInterval)
		}
	}))
}

// countedTLS is a connection that tells the host limiter when it is closed.
type countedTLS struct {
	*tls.Conn
	counted *hostgate.Conn
}

// Close implements io.Closer.
func (c countedTLS) Close() error {
	defer c.counted.Closed()
	return c.Conn.Close()
}
