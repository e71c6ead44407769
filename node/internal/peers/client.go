// Package peers implements RPC between cluster nodes. Each request returns either a response or an
// error that indicates whether the request may have been executed.
//
// A request is an HTTP/2 POST whose path identifies the request type. Headers carry the caller's
// name, the expected incarnation of the target node, and the timeout. The response status is 200 on
// success, 4xx if the request was rejected without being executed, or 500 if it failed.
//
// Requests use Expect: 100-continue, so the body is sent only once the target asks for it. If it
// never asks, the caller knows that the request was not executed. This also prevents a request that
// was buffered during a node or network stall from being executed late: by then the caller has
// timed out and does not send the body.
//
// See docs/adr/actors.md for the design rationale.
package peers

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"
)

const (
	fromHeader        = "Godwit-From"
	incarnationHeader = "Godwit-Incarnation"
	timeoutHeader     = "Godwit-Timeout"

	// maxBody is the maximum size of a request or response in bytes. The largest messages carry a sync's list of paths
	// and checksums.
	maxBody = 64 << 20
	// maxWait is the maximum duration of a call, regardless of its context.
	maxWait = time.Minute
	// dialTimeout applies to connecting, and separately to the TLS handshake.
	dialTimeout = 2 * time.Second
	// A connection that has received nothing for pingAfter is pinged, and is closed if there is no
	// response within pingTimeout. A lost host would otherwise go unnoticed.
	pingAfter   = 5 * time.Second
	pingTimeout = 3 * time.Second
	// idleTimeout is how long an unused connection stays open.
	idleTimeout = 90 * time.Second
)

// ErrNotCarriedOut is wrapped by errors of [Client.Call] when the other node certainly did not
// execute the request. After any other error the request may have been executed.
var ErrNotCarriedOut = errors.New("request was not executed")

var errMisdirected = errors.New("a different node instance responded at this address; if this persists, check DNS")

// FailedError is an error returned by the other node's handler.
type FailedError string

func (e FailedError) Error() string { return string(e) }

// unansweredError wraps the reason why the target node sent no complete response.
type unansweredError struct{ error }

func (e unansweredError) Unwrap() error { return e.error }

// Unanswered returns the cause of a [Client.Call] error if the target node did not respond, and otherwise nil.
func Unanswered(err error) error {
	e, _ := errors.AsType[unansweredError](err)
	return e.error
}

// Client sends requests to other nodes. It keeps a connection to each node.
type Client struct {
	name, scheme string
	transport    *http.Transport
}

// NewClient returns a client for the node with the given name. It calls config for each connection, and the result must
// offer the protocol h2. If config is nil, connections are not encrypted. If dial is nil, they use TCP.
func NewClient(name string, config func() *tls.Config, dial func(ctx context.Context, addr string) (net.Conn, error)) *Client {
	connect := func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		if dial != nil {
			return dial(ctx, addr)
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	c := &Client{
		name:   name,
		scheme: "http://",
		transport: &http.Transport{
			Protocols:             onlyHTTP2(),
			HTTP2:                 &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
			DialContext:           connect,
			ExpectContinueTimeout: 2 * maxWait, // must never expire, or the body would be sent unrequested
			IdleConnTimeout:       idleTimeout,
			DisableCompression:    true,
		},
	}
	if config != nil {
		c.scheme = "https://"
		c.transport.DialTLSContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := connect(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return handshake(ctx, conn, addr, config())
		}
	}
	return c
}

// handshake starts TLS on a connection to addr. It closes the connection if that fails.
func handshake(ctx context.Context, conn net.Conn, addr string, config *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	config.ServerName, _, _ = net.SplitHostPort(addr)
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return secured, nil
}

func onlyHTTP2() *http.Protocols {
	p := new(http.Protocols)
	p.SetHTTP2(true)
	p.SetUnencryptedHTTP2(true)
	return p
}

// Call sends a request to the node at addr (host:port) and returns the response. incarnation identifies the expected
// node process; any other process rejects the request. Call does not retry, and waits until ctx is done.
func (c *Client) Call(ctx context.Context, addr, incarnation, kind string, body []byte) ([]byte, error) {
	if len(body) > maxBody {
		return nil, fmt.Errorf("%w: size %d exceeds the limit of %d bytes", ErrNotCarriedOut, len(body), maxBody)
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	var asked atomic.Bool
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got100Continue: func() { asked.Store(true) }})
	req, err := http.NewRequestWithContext(traced, http.MethodPost, c.scheme+addr+"/"+kind, io.NopCloser(bytes.NewReader(body)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, err)
	}
	// Set the length, because the transport allocates a 512 KiB buffer if it is unknown. Because the body is a custom
	// reader, a length of 0 still means unknown, so even an empty request waits for 100 Continue.
	req.ContentLength = int64(len(body))
	deadline, _ := ctx.Deadline()
	req.Header.Set("Expect", "100-continue")
	req.Header.Set(fromHeader, c.name)
	req.Header.Set(incarnationHeader, incarnation)
	req.Header.Set(timeoutHeader, time.Until(deadline).String())
	res, err := c.transport.RoundTrip(req)
	switch {
	case err != nil && !asked.Load():
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, unansweredError{err})
	case err != nil:
		return nil, unansweredError{err}
	}
	if res.StatusCode == http.StatusMisdirectedRequest {
		// Drop the misdirected connection. The remote node closes it too, but some proxies do not.
		defer c.transport.CloseIdleConnections()
	}
	return answer(res)
}

func answer(res *http.Response) ([]byte, error) {
	defer res.Body.Close()
	body, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxBody))
	text := strings.ToValidUTF8(strings.TrimSpace(string(body)), "")
	switch {
	case err != nil:
		return nil, fmt.Errorf("read response: %w", unansweredError{err})
	case res.StatusCode == http.StatusOK:
		return body, nil
	case res.StatusCode == http.StatusMisdirectedRequest:
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, unansweredError{errMisdirected})
	case res.StatusCode == http.StatusForbidden: // the node is as unreachable as with a rejected certificate
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, unansweredError{errors.New(text)})
	case res.StatusCode < http.StatusInternalServerError:
		return nil, fmt.Errorf("%w: %s", ErrNotCarriedOut, text)
	}
	return nil, FailedError(text)
}

// Close closes the connections. It must be called after the last call.
func (c *Client) Close() { c.transport.CloseIdleConnections() }
