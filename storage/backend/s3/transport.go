package s3

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"time"

	"godwit/storage/backend/s3/aws"
)

// Timeouts of the transport. Nothing may wait for ever on a silent server.
const (
	dialTimeout = 10 * time.Second
	// writeStall is how long one piece of a request body may take.
	writeStall = 30 * time.Second
	// idleTimeout is shorter than what servers use (minio 30 s, AWS about
	// 20 s), so that we close an idle connection before they do.
	idleTimeout = 15 * time.Second
	// idlePerHost is the number of idle connections kept per host. It covers the parts in flight of
	// a busy node; with fewer, each part would need a new connection.
	idlePerHost = 256
	// writePiece is the size in bytes of one write to the socket.
	writePiece = 256 << 10
	// maxResponseHeader bounds a response header in bytes.
	maxResponseHeader = 256 << 10
)

// newTransport returns a transport for one store. The environment's proxy is used only for AWS,
// because other stores are often in the local network. The transport has no response timeout;
// contexts set one, because it depends on the operation.
func newTransport(cfg Config) *http.Transport {
	var proxy func(*http.Request) (*url.URL, error)
	if aws.IsAWS(cfg.Endpoint) && cfg.dial == nil {
		choose := cfg.proxy.ProxyFunc()
		proxy = func(r *http.Request) (*url.URL, error) { return choose(r.URL) }
	}
	dial := cfg.dial
	if dial == nil {
		dial = cfg.dialStore
	}
	return &http.Transport{
		Proxy: proxy,
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			c, err := dial(ctx, addr)
			if err != nil {
				return nil, err
			}
			return &deadlineConn{Conn: c}, nil
		},
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: cfg.RootCAs},
		TLSHandshakeTimeout:    dialTimeout,
		MaxIdleConnsPerHost:    idlePerHost,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: maxResponseHeader,
		DisableCompression:     true,
		ReadBufferSize:         64 << 10,
		WriteBufferSize:        8 << 10,
	}
}

// dialStore connects to a server that the operator or the user of a command has named.
func (c Config) dialStore(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if c.Dial != nil {
		return c.Dial(ctx, addr)
	}
	return (&net.Dialer{KeepAlive: dialTimeout}).DialContext(ctx, "tcp", addr)
}

// deadlineConn sets a deadline for every write, and sends a body in memory without copying it.
type deadlineConn struct{ net.Conn }

// Write sends p in pieces, each with its own deadline, so that a slow but steady connection does
// not time out.
func (c *deadlineConn) Write(p []byte) (n int, err error) {
	for {
		piece := p[n:min(n+writePiece, len(p))]
		if err := c.SetWriteDeadline(time.Now().Add(writeStall)); err != nil {
			return n, err
		}
		k, err := c.Conn.Write(piece)
		n += k
		if err != nil || n == len(p) {
			return n, err
		}
	}
}

// ReadFrom is called by net/http with the request body.
func (c *deadlineConn) ReadFrom(r io.Reader) (int64, error) {
	if limited, ok := r.(*io.LimitedReader); ok {
		if body, ok := limited.R.(*payload); ok && int64(len(body.unread)) <= limited.N {
			n, err := body.WriteTo(c)
			limited.N -= n
			return n, err
		}
	}
	return io.Copy(struct{ io.Writer }{c}, r)
}

// payload is a request body in memory that reports when the transport has closed it.
type payload struct {
	exchange *exchange
	unread   []byte
	once     sync.Once
}

// next returns the next piece, of at most n bytes.
func (p *payload) next(n int) ([]byte, error) {
	if len(p.unread) == 0 {
		return nil, io.EOF
	}
	t := p.exchange
	if n >= len(p.unread) && t.beforeEnd != nil {
		if err := t.beforeEnd(); err != nil {
			return nil, &withheldError{err}
		}
	}
	if t.progressed != nil {
		t.progressed()
	}
	piece := p.unread[:min(n, len(p.unread))]
	p.unread = p.unread[len(piece):]
	return piece, nil
}

func (p *payload) Read(b []byte) (int, error) {
	piece, err := p.next(len(b))
	return copy(b, piece), err
}

func (p *payload) WriteTo(w io.Writer) (written int64, err error) {
	for len(p.unread) > 0 {
		piece, err := p.next(writePiece)
		if err != nil {
			return written, err
		}
		n, err := w.Write(piece)
		written += int64(n)
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (p *payload) Close() error {
	p.once.Do(p.exchange.bodies.Done)
	return nil
}

// exchange holds the additional options of one request, and the details observed in its response.
// It is stored in the request's context, because minio-go gives no other access to the HTTP
// request.
type exchange struct {
	ctx context.Context
	// bucket is the one that the request is about.
	bucket string
	// body, when not nil, is the request body.
	body []byte
	// progressed is called for each piece of body, and beforeEnd before the last one. Both may be nil.
	progressed func()
	beforeEnd  func() error
	// header is added to the headers that minio-go sets.
	header http.Header

	// query, if not "", replaces the query that minio-go sets. The response body is then truncated
	// at maxListing.
	query string

	// unsigned is the reason why the request had no signature, "" if it had one.
	unsigned string
	// awaitRenewal is Config.AwaitRenewal.
	awaitRenewal bool
	// answer, if not nil, receives the response body as it is read.
	answer *bytes.Buffer
	// received is the header of the last response, before minio-go decodes some of its values.
	received http.Header

	// bodies counts the bodies that the transport has not closed yet.
	bodies sync.WaitGroup

	mu   sync.Mutex // guards the fields below
	sent bool
	err  error
	// serverDate is the Date header of the last response, and skew is its difference from this
	// machine's clock, if known.
	serverDate time.Time
	skew       time.Duration
}

type exchangeKey struct{}

// newExchange returns an exchange for a bucket, or for an object in it, and its context.
func newExchange(ctx context.Context, name string) (context.Context, *exchange) {
	bucket, _, _ := strings.Cut(name, "/")
	t := &exchange{bucket: bucket}
	ctx = context.WithValue(ctx, exchangeKey{}, t)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: t.markSent})
	t.ctx = ctx
	return ctx, t
}

// newUpload is like newExchange, for a request with content. Its timeout starts again with each piece
// of the content, because many requests may share a slow link. When end has returned, the transport no
// longer reads body.
func newUpload(ctx context.Context, bucket string, body []byte) (_ context.Context, t *exchange, end func()) {
	timeout := partTimeout + time.Duration(len(body)/slowestRate)*time.Second
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { cancel(context.DeadlineExceeded) })
	ctx, t = newExchange(ctx, bucket)
	t.body = body
	t.progressed = func() { timer.Reset(timeout) }
	return ctx, t, func() {
		t.wait()
		timer.Stop()
		cancel(nil)
	}
}

func (t *exchange) markSent() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sent = true
}

func (t *exchange) wasSent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sent
}

func (t *exchange) lastError() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}

// clockSkew returns the server's clock minus ours, from the last response.
func (t *exchange) clockSkew() (skew time.Duration, known bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.skew, !t.serverDate.IsZero()
}

func (t *exchange) recordResponse(start time.Time, resp *http.Response, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.err = err
	if resp == nil {
		return
	}
	if date, dateErr := http.ParseTime(resp.Header.Get("Date")); dateErr == nil {
		now := time.Now()
		t.serverDate = date
		t.skew = date.Sub(start.Add(now.Sub(start) / 2))
	}
}

// wait returns when the transport has closed every body, so that the buffer can be reused.
func (t *exchange) wait() { t.bodies.Wait() }

// reader returns a new reader of the body.
func (t *exchange) reader() io.ReadCloser {
	t.bodies.Add(1)
	return &payload{exchange: t, unread: t.body}
}

// exchangeTransport is a transport that applies the exchange in a request's context to that
// request.
type exchangeTransport struct {
	next                                  *aws.Transport
	unsigned, requesterPays, awaitRenewal bool
}

func (rt exchangeTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	if rt.requesterPays {
		req.Header.Set("X-Amz-Request-Payer", "requester")
	}
	t, _ := req.Context().Value(exchangeKey{}).(*exchange)
	if t == nil {
		return rt.next.Send(req, "", rt.requesterPays)
	}
	for k, v := range t.header {
		req.Header[k] = v
	}
	if t.query != "" {
		req.URL.RawQuery = t.query
	}
	if len(t.body) > 0 && req.ContentLength == int64(len(t.body)) {
		// With GetBody the transport retries a request on a connection that was closed while idle,
		// but only if nothing was written.
		req.GetBody = func() (io.ReadCloser, error) { return t.reader(), nil }
	} else if req.Body != nil {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return nil, err
		}
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	}
	t.unsigned = ""
	switch {
	case rt.unsigned:
		t.unsigned = "the request was not signed; a remote with an access key signs its requests"
	case req.Header.Get("Authorization") == "":
		t.unsigned = "no credentials were found in the AWS settings"
	}
	t.awaitRenewal = rt.awaitRenewal
	start := time.Now()
	changed := len(t.header) > 0 || t.query != "" || rt.requesterPays
	resp, err := rt.next.Send(req, t.bucket, changed)
	if err == nil && isDecompressed(req, resp) {
		// Not every request accepts gzip, because a proxy might then compress an object that is stored
		// without an encoding. Signatures do not cover the header.
		_ = resp.Body.Close() // it is not what is stored
		req = req.Clone(req.Context())
		req.Header.Set("Accept-Encoding", "gzip")
		resp, err = rt.next.Send(req, t.bucket, changed)
	}
	if err == nil && resp.StatusCode == http.StatusPreconditionFailed && resp.Header.Get("Server") == "MinIO" {
		// MinIO now closes the connection without saying so, and a write that reused it would have an
		// unknown outcome. Closing the body unread drops the connection; the status says enough.
		_ = resp.Body.Close()
		resp.Body = http.NoBody
	}
	if err == nil {
		t.received = resp.Header.Clone()
		resp.Header.Del("Expires") // minio-go refuses values that are not dates, such as the common 0
	}
	if err == nil && t.query != "" {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxListing)
	}
	if err == nil && t.answer != nil {
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(resp.Body, t.answer), resp.Body}
	}
	t.recordResponse(start, resp, err)
	return resp, err
}

// isDecompressed reports whether Google Cloud Storage has decompressed an object for a response,
// which then has no length and ignores ranges.
func isDecompressed(req *http.Request, resp *http.Response) bool {
	reads := req.Method == http.MethodGet || req.Method == http.MethodHead
	stored := resp.Header.Get("X-Goog-Stored-Content-Encoding")
	return reads && strings.EqualFold(stored, "gzip") && resp.Header.Get("Content-Encoding") == ""
}
