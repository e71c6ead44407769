package azure

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/service"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

const (
	// requestTimeout is the timeout for requests that transfer no file data.
	requestTimeout = time.Minute
	// maxDocument is the maximum size of an XML response in bytes. A listing page can hold up to 8 KiB of metadata per
	// blob.
	maxDocument = 128 << 20
)

// client sends requests with one set of credentials. The SDK only builds and signs the requests; retries and error
// classification are done in this package.
type client struct {
	service   *service.Client
	transport http.RoundTripper
	// key is set only for shared key authentication, and tokens only for token authentication.
	key     *service.SharedKeyCredential
	tokens  *account.Tokens
	version apiVersion
	// namespace caches the account's namespaceKind after the first successful query.
	namespace atomic.Value
	// ignoresCRC is set once the server accepts a block without confirming its CRC, as Azurite does.
	ignoresCRC atomic.Bool
	// hasWorked is set after the first successful response.
	hasWorked atomic.Bool
	// relays is the semaphore used as objstore.Duplicator.Relays.
	relays chan struct{}
}

func newClient(login account.Login) (*client, error) {
	given, err := parseSecret(login.Secret)
	if err != nil {
		return nil, err
	}
	c := &client{
		transport: objstore.Fenced{Next: login.Transport},
		tokens:    login.Tokens,
		relays:    make(chan struct{}, objstore.MaxRelays),
	}
	var opts service.ClientOptions
	opts.Retry.MaxRetries = -1
	opts.Telemetry.ApplicationID = "godwit"
	opts.PerCallPolicies = []policy.Policy{gatePolicy{}, &c.version}
	opts.Transport = sender(c.send)
	address := login.Endpoint + "/"
	switch {
	case given.key != "":
		if c.key, err = service.NewSharedKeyCredential(login.User, given.key); err != nil {
			return nil, errSecret
		}
		c.service, err = service.NewClientWithSharedKeyCredential(address, c.key, &opts)
		return c, err
	case given.signature != "":
		address += "?" + given.signature
	case given.principal.AppID != "":
		c.tokens = given.principal.tokens(login.Transport)
	}
	c.service, err = service.NewClientWithNoCredential(address, &opts)
	return c, err
}

// sender adapts a function to the SDK's transport interface.
type sender func(*http.Request) (*http.Response, error)

func (s sender) Do(req *http.Request) (*http.Response, error) { return s(req) }

// gatePolicy waits for the host limiter before a request is signed, so that the signature cannot expire during the
// wait.
type gatePolicy struct{}

func (gatePolicy) Do(req *policy.Request) (*http.Response, error) {
	ctx := req.Raw().Context()
	pass, err := hostgate.Enter(ctx, hostgate.Request{Subject: req.Raw().URL.RequestURI()})
	if err != nil {
		return nil, err
	}
	exchangeOf(ctx).pass = pass
	resp, err := req.Next()
	if err != nil {
		pass.Leave()
	}
	return resp, err
}

// exchange holds per-request state that the SDK does not pass through. It is carried in the context.
type exchange struct {
	pass *hostgate.Pass
	// payload, if not nil, is sent in place of the request body. Both contain the same bytes.
	payload *objstore.Payload
	// wrote is set once a mutating request may have reached the server.
	wrote atomic.Bool
	// header is the response header.
	header http.Header
	// document, if not nil, receives a copy of the response body as it is read.
	document io.Writer
	// repeat is set if the server rejected the request and it should be resent with a new token or API version.
	repeat bool
	correction
}

// correction records how a request was changed after the server rejected it: whether it got a new token, and which API
// version it uses.
type correction struct {
	newToken bool
	// version is an index into apiVersions.
	version int
}

type exchangeKey struct{}

// exchangeOf returns the exchange stored in a [request]'s context.
func exchangeOf(ctx context.Context) *exchange { return ctx.Value(exchangeKey{}).(*exchange) }

// A request is a function that makes a single SDK call.
type request func(context.Context) error

// run makes the SDK call. Only the context can carry x through the SDK to the policy that sends the request.
func (x *exchange) run(ctx context.Context, do request) error {
	return do(context.WithValue(ctx, exchangeKey{}, x))
}

// errorOf discards a call's result and returns its error.
func errorOf[T any](_ T, err error) error { return err }

// attempt performs a request once and returns the response header. The payload may be nil. If the server rejects the
// token or API version, the request had no effect and is resent with a corrected one.
func attempt(ctx context.Context, op, name string, payload *objstore.Payload, do request) (http.Header, error) {
	x := &exchange{payload: payload}
	err := x.run(ctx, do)
	for x.repeat {
		x = &exchange{payload: payload, correction: x.correction}
		err = x.run(ctx, do)
	}
	if err != nil {
		kind, cause := x.classify(cmp.Or(context.Cause(ctx), err))
		return nil, &storage.Error{Op: op, Name: name, Kind: kind, Err: cause}
	}
	return x.header, nil
}

// once is like attempt, but applies a timeout and sends no payload.
func once(ctx context.Context, op, name string, timeout time.Duration, do request) (http.Header, error) {
	ctx, cancel := hostgate.WithTimeout(ctx, timeout)
	defer cancel()
	return attempt(ctx, op, name, nil, do)
}

// retry is like once, but retries on temporary errors. The request must be idempotent.
func retry(ctx context.Context, op, name string, timeout time.Duration, do request) (header http.Header, err error) {
	err = objstore.Retry(ctx, func() error {
		header, err = once(ctx, op, name, timeout, do)
		return err
	})
	return header, err
}

// send sends a signed request. It returns a *responseError for any unsuccessful status.
func (c *client) send(req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	x := exchangeOf(ctx)
	if req.Method != http.MethodGet && req.Method != http.MethodHead {
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { x.wrote.Store(true) }})
	}
	req = req.WithContext(ctx)
	if err := c.authorize(req); err != nil {
		return nil, err
	}
	if x.payload != nil && len(x.payload.Data) > 0 {
		req.Body = x.payload.Reader()
		req.GetBody = func() (io.ReadCloser, error) { return x.payload.Reader(), nil }
	}
	resp, err := objstore.RoundTrip(x.pass, c.transport, req)
	if err != nil {
		return nil, err
	}
	x.header = resp.Header
	c.version.observe(x, resp.StatusCode)
	if resp.StatusCode >= http.StatusMultipleChoices {
		defer resp.Body.Close()
		return nil, c.correct(x, req, newResponseError(req, resp))
	}
	c.hasWorked.Store(true)
	if req.Method != http.MethodGet || req.URL.Query().Has("comp") {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxDocument)
	}
	if x.document != nil {
		resp.Body = backend.ReadCloser{Reader: io.TeeReader(resp.Body, x.document), Closer: resp.Body}
	}
	return resp, nil
}

// correct handles a request that the server rejected. If a new token or an older API version may help, it marks x so
// that the request is sent again. It returns the error to report for this attempt.
func (c *client) correct(x *exchange, req *http.Request, refusal *responseError) error {
	switch {
	case errors.Is(refusal, backend.ErrMaybeLapsed) && c.hasWorked.Load():
		refusal.cause = backend.ErrLapsed
	case refusal.mayConcernVersion():
		x.repeat = c.version.fallBack(x)
	case refusal.concernsLogin() && c.tokens != nil && !x.newToken:
		refused := strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")
		renewed, err := c.tokens.Renew(req.Context(), refused)
		if err != nil {
			return err
		}
		x.newToken = renewed
		x.repeat = renewed
	}
	return refusal
}

// authorize adds the bearer token, if there is one. It requires TLS except on loopback, because the token is also valid
// for other accounts.
func (c *client) authorize(req *http.Request) error {
	if c.tokens == nil {
		return nil
	}
	if !place.SchemeNamed(req.URL.Scheme).TLS && !net.ParseIP(req.URL.Hostname()).IsLoopback() {
		return objstore.Invalid("log in", req.URL.Host, "Microsoft Entra ID tokens require TLS; use an https:// endpoint")
	}
	token, err := c.tokens.Get(req.Context())
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+token.Value)
	return nil
}

// value returns *field, or the zero value if field is nil.
func value[T any](field *T) (v T) {
	if field != nil {
		v = *field
	}
	return v
}

// optional returns a pointer to text, or nil if text is empty.
func optional[T ~string](text T) *T {
	if text == "" {
		return nil
	}
	return &text
}
