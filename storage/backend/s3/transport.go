package s3

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/place"
)

// newTransport returns a transport for one store. Proxy environment variables apply only to AWS, because other stores
// are often on the local network.
func newTransport(cfg Config) *http.Transport {
	if cfg.dial != nil {
		return objstore.NewTransport(cfg.dial, nil, cfg.RootCAs)
	}
	dial := cfg.Observer.OwnStore(objstore.Direct(cfg.Dial))
	proxy := cfg.proxy
	switch {
	case proxy.Proxy != "", aws.IsAWS(cfg.Endpoint):
	case cfg.usesProxy(proxy) && !cfg.holdsState:
		return objstore.NewTransport(withProxyAdvice(dial), nil, cfg.RootCAs)
	default:
		proxy = place.Network{}
	}
	t := objstore.NewTransport(dial, network.ProxyFunc(proxy), cfg.RootCAs)
	network.UseRoutesForProxy(t, proxy)
	return t
}

// usesProxy reports whether the network settings n select a proxy for c's endpoint.
func (c Config) usesProxy(n place.Network) bool {
	u, err := url.Parse(c.Endpoint)
	if err != nil {
		return false
	}
	proxy, _ := network.ProxyFunc(n)(&http.Request{URL: u})
	return proxy != nil
}

// withProxyAdvice wraps dial to add a hint about --proxy to its errors. It is used for servers that other programs
// would reach through a proxy.
func withProxyAdvice(dial objstore.Dialer) objstore.Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, fmt.Errorf("%w; proxy environment variables apply only to AWS, so pass --proxy if this server needs a proxy", err)
		}
		return conn, nil
	}
}

// exchange holds extra options for a single request and records details of its response. It is passed in the request's
// context, because minio-go provides no other access to the HTTP request.
type exchange struct {
	ctx context.Context
	// bucket is the request's bucket.
	bucket string
	// body, if not nil, is the request body.
	body *objstore.Payload
	// header is added to the headers that minio-go sets.
	header http.Header

	// query, if not "", replaces the query that minio-go sets. The response body is then truncated
	// at maxListing.
	query string

	// unsigned explains why the request was not signed. It is empty for a signed request.
	unsigned string
	// awaitRenewal is Config.AwaitRenewal.
	awaitRenewal bool
	// answer, if not nil, receives the response body as it is read.
	answer *bytes.Buffer
	// received is the header of the last response, before minio-go decodes some of its values.
	received http.Header
	// redirect is set if the last response was a redirect.
	redirect *redirect
	// sent is set once the request headers are written.
	sent atomic.Bool
	// conn is the connection of the last request.
	conn atomic.Pointer[net.Conn]

	mu  sync.Mutex // guards the fields below
	err error
	// serverDate is the Date header of the last response, and skew is its difference from this
	// machine's clock, if known.
	serverDate time.Time
	skew       time.Duration
}

type exchangeKey struct{}

// newExchange creates an exchange for a bucket or "bucket/key" name and returns it with a context that carries it.
func newExchange(ctx context.Context, name string) (context.Context, *exchange) {
	bucket, _, _ := strings.Cut(name, "/")
	t := &exchange{bucket: bucket}
	ctx = context.WithValue(ctx, exchangeKey{}, t)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn:      func(info httptrace.GotConnInfo) { t.conn.Store(&info.Conn) },
		WroteHeaders: func() { t.sent.Store(true) },
	})
	t.ctx = ctx
	return ctx, t
}

// newUpload is like newExchange, for a request with content; see [objstore.NewUpload].
func newUpload(ctx context.Context, bucket string, body []byte, beforeEnd func() error) (_ context.Context, t *exchange, end func()) {
	ctx, payload, end := objstore.NewUpload(ctx, body, beforeEnd)
	ctx, t = newExchange(ctx, bucket)
	t.body = payload
	return ctx, t, end
}

// dropConnection discards the unread body of resp and closes its connection. Closing only the body is not enough, because
// net/http then reads a short body and reuses the connection.
func (t *exchange) dropConnection(resp *http.Response) {
	// Without a body, the connection is already back in the pool, and another request may be using it.
	hasBody := resp.ContentLength != 0 && resp.Request.Method != http.MethodHead
	if conn := t.conn.Load(); conn != nil && hasBody {
		_ = network.Socket(*conn).Close()
	}
	_ = resp.Body.Close()
	resp.Body = http.NoBody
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

// exchangeTransport is a transport that applies the extra options stored in each request's context; see exchange.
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
	maps.Copy(req.Header, t.header)
	if t.query != "" {
		req.URL.RawQuery = t.query
	}
	if t.body != nil && req.ContentLength > 0 && req.ContentLength == int64(len(t.body.Data)) {
		// Setting GetBody lets the transport retry the request if an idle connection was closed before anything was
		// written to it.
		req.GetBody = func() (io.ReadCloser, error) { return t.body.Reader(), nil }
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
		t.unsigned = "request was not signed; to sign requests, use a remote with an access key"
	case req.Header.Get("Authorization") == "":
		t.unsigned = "no credentials found in the AWS settings"
	}
	t.awaitRenewal = rt.awaitRenewal
	start := time.Now()
	changed := len(t.header) > 0 || t.query != "" || rt.requesterPays
	resp, err := rt.next.Send(req, t.bucket, changed)
	if err == nil && isDecompressed(req, resp) {
		// Retry with "Accept-Encoding: gzip" to get the bytes as stored. We don't send that header by default, because
		// a proxy might then compress an object that is stored uncompressed. The header is not covered by the
		// signature.
		_ = resp.Body.Close() // discard the decompressed body
		req = req.Clone(req.Context())
		req.Header.Set("Accept-Encoding", "gzip")
		resp, err = rt.next.Send(req, t.bucket, changed)
	}
	if err == nil && resp.StatusCode == http.StatusPreconditionFailed && resp.Header.Get("Server") == "MinIO" {
		// After a 412, MinIO closes the connection without announcing it, and a write that reused the connection would
		// have an unknown outcome. Only the status is needed.
		t.dropConnection(resp)
	}
	if err == nil {
		t.received = resp.Header.Clone()
		t.redirect = redirectOf(req, resp)
		resp.Header.Del("Expires") // minio-go rejects values that are not dates, such as the common 0
	}
	if err == nil && t.query != "" {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxListing)
	}
	if err == nil && t.answer != nil {
		resp.Body = backend.ReadCloser{Reader: io.TeeReader(resp.Body, t.answer), Closer: resp.Body}
	}
	t.recordResponse(start, resp, err)
	return resp, err
}

// isDecompressed reports whether Google Cloud Storage decompressed the object in resp. Such a response has no length
// and ignores ranges.
func isDecompressed(req *http.Request, resp *http.Response) bool {
	reads := req.Method == http.MethodGet || req.Method == http.MethodHead
	stored := resp.Header.Get("X-Goog-Stored-Content-Encoding")
	return reads && strings.EqualFold(stored, "gzip") && resp.Header.Get("Content-Encoding") == ""
}
