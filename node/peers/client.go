// Package peers carries requests between the nodes of a cluster: one request, and
// one answer or an error that says whether the request may have been carried out.
//
// A request is an HTTP/2 POST to the path that names its kind. The header says who
// asks, which incarnation of the node is meant, and how long the caller waits. The
// status of the answer is 200, 4xx for a request that was refused before anything
// was done, or 500 for one that failed.
//
// The body is sent when the other node asks for it (Expect: 100-continue). So a
// caller who was not asked for the body knows that nothing was carried out. And a
// request that lay in a buffer while a node or its network stood still is never
// carried out: its caller has given up and sends no body.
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

	// maxBody bounds requests and answers, in bytes.
	maxBody = 16 << 20
	// maxWait bounds calls whose context ends later or never.
	maxWait = time.Minute
	// dialTimeout bounds connecting, and then the TLS handshake.
	dialTimeout = 2 * time.Second
	// A connection on which nothing has come for pingAfter is tested, and ends when
	// there is no answer within pingTimeout: a lost host says nothing by itself.
	pingAfter   = 5 * time.Second
	pingTimeout = 3 * time.Second
	// idleTimeout ends connections that nobody uses.
	idleTimeout = 90 * time.Second
)

// ErrNotCarriedOut is wrapped by errors of [Client.Call] when the other node did
// certainly nothing. After any other error the request may have been carried out.
var ErrNotCarriedOut = errors.New("the request was not carried out")

// Client asks other nodes. It keeps a connection to each.
type Client struct {
	name, scheme string
	transport    *http.Transport
}

// NewClient returns a client for the node of this name. Without config it speaks in
// the clear.
func NewClient(name string, config *tls.Config) *Client {
	c := &Client{name: name, scheme: "http://", transport: &http.Transport{
		Protocols:             onlyHTTP2(),
		HTTP2:                 &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		DialContext:           (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSHandshakeTimeout:   dialTimeout,
		ExpectContinueTimeout: 2 * maxWait, // after it the body would be sent unasked
		IdleConnTimeout:       idleTimeout,
		DisableCompression:    true,
	}}
	if config != nil {
		c.scheme, c.transport.TLSClientConfig = "https://", config.Clone()
	}
	return c
}

func onlyHTTP2() *http.Protocols {
	p := new(http.Protocols)
	p.SetHTTP2(true)
	p.SetUnencryptedHTTP2(true)
	return p
}

// Call asks the node at addr, host:port, that must be of this incarnation, and
// returns its answer. It sends the request once and waits until ctx ends.
func (c *Client) Call(ctx context.Context, addr, incarnation, kind string, body []byte) ([]byte, error) {
	if len(body) > maxBody {
		return nil, fmt.Errorf("%w: it has %d bytes, more than %d", ErrNotCarriedOut, len(body), maxBody)
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	var asked atomic.Bool
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got100Continue: func() { asked.Store(true) }})
	req, err := http.NewRequestWithContext(traced, http.MethodPost, c.scheme+addr+"/"+kind, io.NopCloser(bytes.NewReader(body)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, err)
	}
	// For an unknown length the transport takes a buffer of 512 KiB. 0 still means unknown with
	// this reader, so that an empty body is waited for too.
	req.ContentLength = int64(len(body))
	deadline, _ := ctx.Deadline()
	req.Header.Set("Expect", "100-continue")
	req.Header.Set(fromHeader, c.name)
	req.Header.Set(incarnationHeader, incarnation)
	req.Header.Set(timeoutHeader, time.Until(deadline).String())
	res, err := c.transport.RoundTrip(req)
	switch {
	case err != nil && !asked.Load():
		return nil, fmt.Errorf("%w: %w", ErrNotCarriedOut, err)
	case err != nil:
		return nil, err
	}
	return answer(res)
}

func answer(res *http.Response) ([]byte, error) {
	defer res.Body.Close()
	body, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxBody))
	text := strings.ToValidUTF8(strings.TrimSpace(string(body)), "")
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the answer: %w", err)
	case res.StatusCode == http.StatusOK:
		return body, nil
	case res.StatusCode < http.StatusInternalServerError:
		return nil, fmt.Errorf("%w: %s", ErrNotCarriedOut, text)
	}
	return nil, errors.New(text)
}

// Close ends the connections. It comes after the last call.
func (c *Client) Close() { c.transport.CloseIdleConnections() }
