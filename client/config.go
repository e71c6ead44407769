package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"
)

// Default values for [Config].
const (
	DefaultCallTimeout  = 30 * time.Second
	DefaultReconnectFor = time.Minute
	DefaultMinBackoff   = 100 * time.Millisecond
	DefaultMaxBackoff   = 5 * time.Second
)

// maxMessage is the maximum size in bytes of a message from a server. A page of 1,000 transfers is much smaller.
const maxMessage = 64 << 20

const (
	connectTimeout         = 10 * time.Second
	failoverConnectTimeout = 3 * time.Second
)

// Forever is the value of [Config.ReconnectFor] that retries without a time limit.
const Forever time.Duration = -1

// Config specifies the servers that a client connects to and how it calls them. Only Servers is required.
type Config struct {
	// Servers lists base URLs such as "https://host:port"; a bare host:port implies http. They are tried in order,
	// starting with the one that responded most recently.
	Servers []string
	// Token is sent as a bearer token when not empty.
	Token string
	// TokenFunc, if not nil, is called for each request and takes precedence over Token. Use it for
	// tokens that change while the client is in use. If it returns an error, the call fails.
	TokenFunc func(context.Context) (string, error)
	// Namespace is the namespace used for all calls. If it is empty, the token's own namespace is used, or else
	// "default".
	Namespace string
	// TLS configures https; nil means the system's root certificates. It is ignored if HTTPClient
	// is set.
	TLS *tls.Config
	// HTTPClient sends the requests. If it is nil, [New] creates an HTTP client.
	HTTPClient connecthttp.HTTPClient
	// Intercept, if not nil, wraps each non-streaming call. Its call argument sends the request, including any retries,
	// and Intercept must return the resulting response.
	Intercept func(ctx context.Context, request proto.Message, call func() (proto.Message, error)) (proto.Message, error)
	// CallTimeout is the timeout for a single attempt of a non-streaming call. It is multiplied by ten for requests
	// larger than 1.5 MiB.
	CallTimeout time.Duration
	// RepeatFor is how long to keep retrying an idempotent call if no server responds. If it is 0, each server is tried
	// a few times.
	RepeatFor time.Duration
	// ReconnectFor is how long a watch or a read keeps reconnecting while no server responds,
	// measured from the last response. [Forever] means no limit.
	ReconnectFor time.Duration
	// MinBackoff and MaxBackoff bound the pause between attempts. Each pause is random, up to a
	// limit that doubles with each failure ("full jitter").
	MinBackoff, MaxBackoff time.Duration
}

func (c Config) withDefaults() Config {
	c.CallTimeout = cmp.Or(c.CallTimeout, DefaultCallTimeout)
	c.ReconnectFor = cmp.Or(c.ReconnectFor, DefaultReconnectFor)
	c.MinBackoff = cmp.Or(c.MinBackoff, DefaultMinBackoff)
	c.MaxBackoff = cmp.Or(c.MaxBackoff, max(DefaultMaxBackoff, c.MinBackoff))
	if c.HTTPClient == nil {
		c.HTTPClient = newHTTPClient(c.TLS, c.connectTimeout())
	}
	if c.Intercept == nil {
		c.Intercept = func(_ context.Context, _ proto.Message, call func() (proto.Message, error)) (proto.Message, error) {
			return call()
		}
	}
	c.HTTPClient = headerLimit{next: abortingStreams{next: c.HTTPClient}}
	token := c.Token
	if c.TokenFunc == nil {
		c.TokenFunc = func(context.Context) (string, error) { return token, nil }
	}
	c.HTTPClient = identified{next: c.HTTPClient, token: c.TokenFunc, namespace: c.Namespace}
	return c
}

// connectTimeout returns the timeout for connecting to a server. It is shorter if there are other servers to fail over
// to.
func (c Config) connectTimeout() time.Duration {
	if len(c.Servers) > 1 {
		return failoverConnectTimeout
	}
	return connectTimeout
}

// Client calls godwit servers. It is safe for concurrent use.
type Client struct {
	cfg     Config
	servers []*server
	// preferred is the index of the server that responded last.
	preferred atomic.Int64
}

// New returns a new client. It does not connect to a server. If a server URL is invalid, it returns an error with the
// code [CodeInvalid] that identifies the server.
func New(cfg Config) (*Client, error) {
	if len(cfg.Servers) == 0 {
		return nil, &Error{Op: "configure client", Code: CodeInvalid, Field: "servers", Message: "no server specified"}
	}
	c := &Client{cfg: cfg.withDefaults()}
	for _, s := range cfg.Servers {
		base, err := baseURL(s)
		if err != nil {
			return nil, err
		}
		c.servers = append(c.servers, newServer(base, c.cfg))
	}
	return c, nil
}

// baseURL validates and normalizes a server URL. It rejects userinfo to keep credentials out of error messages.
func baseURL(server string) (string, error) {
	refuse := func(why string) error {
		return &Error{Op: "configure client", Code: CodeInvalid, Field: "servers", Message: why}
	}
	server = strings.TrimSpace(server)
	if !strings.Contains(server, "://") {
		server = "http://" + server
	}
	u, err := url.Parse(server)
	switch {
	case err != nil || u.Hostname() == "":
		return "", refuse("invalid server URL: expected https://host:port")
	case u.User != nil:
		return "", refuse("server URL must not contain credentials; use a token")
	case u.Scheme != "http" && u.Scheme != "https":
		return "", refuse(fmt.Sprintf("server %s: scheme must be http or https", u.Host))
	case u.RawQuery != "" || u.Fragment != "":
		return "", refuse(fmt.Sprintf("server %s: URL must not contain a query or fragment", u.Host))
	}
	return u.Scheme + "://" + u.Host + strings.TrimRight(u.Path, "/"), nil
}

// newHTTPClient returns a client that detects dead servers and broken streams with TCP keep-alives and HTTP/2 pings.
func newHTTPClient(conf *tls.Config, dialTimeout time.Duration) *http.Client {
	dialer := &net.Dialer{
		Timeout:         dialTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 5 * time.Second, Count: 3},
	}
	return &http.Client{
		Transport: &http.Transport{
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           dialer.DialContext,
			TLSClientConfig:       conf,
			TLSHandshakeTimeout:   10 * time.Second,
			ForceAttemptHTTP2:     true,
			MaxIdleConnsPerHost:   32,
			IdleConnTimeout:       90 * time.Second,
			ExpectContinueTimeout: time.Second,
			HTTP2:                 &http.HTTP2Config{SendPingTimeout: 15 * time.Second, PingTimeout: 15 * time.Second},
		},
		// The API never redirects, so following a redirect could only send requests to a third
		// party.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// WithTraceparent returns a context that associates calls with the given trace, which must be formatted as a W3C Trace
// Context traceparent header. Programs that use OpenTelemetry can instead set an otelhttp transport on
// [Config.HTTPClient].
func WithTraceparent(ctx context.Context, traceparent string) context.Context {
	options := callOptionsOf(ctx)
	options.traceparent = traceparent
	return withCallOptions(ctx, options)
}

// identified adds the token, the namespace and the traceparent to each request.
type identified struct {
	next      connecthttp.HTTPClient
	token     func(context.Context) (string, error)
	namespace string
}

func (i identified) Do(r *http.Request) (*http.Response, error) {
	token, err := i.token(r.Context())
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // like http.RoundTripper, always close the body
		}
		return nil, connect.Errorf(connect.CodeUnauthenticated, "get token: %v", err).WithCause(err)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if i.namespace != "" {
		r.Header.Set("Godwit-Namespace", i.namespace)
	}
	if traceparent := callOptionsOf(r.Context()).traceparent; traceparent != "" {
		r.Header.Set("Traceparent", traceparent)
	}
	return i.next.Do(r)
}
