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
	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

const (
	// requestTimeout bounds a request that moves no content.
	requestTimeout = time.Minute
	// maxDocument bounds a response in XML, in bytes. A page of a listing has up to 8 KiB of metadata for each blob.
	maxDocument = 128 << 20
)

// client sends the requests of one login. The library builds and signs them; it neither retries nor interprets errors.
type client struct {
	service   *service.Client
	transport http.RoundTripper
	// key and tokens are nil unless the login is of their kind.
	key     *service.SharedKeyCredential
	tokens  *account.Tokens
	version apiVersion
	// namespace holds a namespaceKind once the server has been asked.
	namespace atomic.Value
	// ignoresCRC is set when the server has accepted a block without confirming its CRC, as Azurite does.
	ignoresCRC atomic.Bool
	// hasWorked is set after the first successful response.
	hasWorked atomic.Bool
	// relays is objstore.Duplicator.Relays.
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

// sender is a function that is a transport of the library.
type sender func(*http.Request) (*http.Response, error)

func (s sender) Do(req *http.Request) (*http.Response, error) { return s(req) }

// gatePolicy makes a request wait at its gate before it is signed, because a signature expires.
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

// exchange has the details of one request that the library does not pass on. It travels in the context.
type exchange struct {
	pass *hostgate.Pass
	// payload, if not nil, replaces the body, which has the same bytes.
	payload *objstore.Payload
	// wrote is set when a request that changes something may have reached the server.
	wrote atomic.Bool
	// header is that of the response.
	header http.Header
	// document, if not nil, receives the body of the response as it is read.
	document io.Writer
	// repeat is set when the server has refused the request, and the correction has changed.
	repeat bool
	correction
}

// correction is what has changed in a request since the server first refused it.
type correction struct {
	newToken bool
	// version is an index of apiVersions.
	version int
}

type exchangeKey struct{}

// exchangeOf returns the exchange in the context of a [request].
func exchangeOf(ctx context.Context) *exchange { return ctx.Value(exchangeKey{}).(*exchange) }

// A request makes one call of the library.
type request func(context.Context) error

// errorOf returns the error of a call whose result is not needed.
func errorOf[T any](_ T, err error) error { return err }

// attempt makes a request once, and returns the header of the response. The payload may be nil. A request
// whose token or version is refused has no effect, and does not count.
func attempt(ctx context.Context, op, name string, payload *objstore.Payload, do request) (http.Header, error) {
	x := &exchange{payload: payload}
	err := do(context.WithValue(ctx, exchangeKey{}, x))
	for x.repeat {
		x = &exchange{payload: payload, correction: x.correction}
		err = do(context.WithValue(ctx, exchangeKey{}, x))
	}
	if err != nil {
		kind, cause := x.classify(cmp.Or(context.Cause(ctx), err))
		return nil, &storage.Error{Op: op, Name: name, Kind: kind, Err: cause}
	}
	return x.header, nil
}

// once is like attempt, for a request without content.
func once(ctx context.Context, op, name string, timeout time.Duration, do request) (http.Header, error) {
	ctx, cancel := hostgate.WithTimeout(ctx, timeout)
	defer cancel()
	return attempt(ctx, op, name, nil, do)
}

// retry is like once, for a request that is safe to repeat.
func retry(ctx context.Context, op, name string, timeout time.Duration, do request) (header http.Header, err error) {
	err = objstore.Retry(ctx, func() error {
		header, err = once(ctx, op, name, timeout, do)
		return err
	})
	return header, err
}

// send sends a signed request. A response other than success becomes a *responseError.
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
	resp, err := network.RoundTrip(x.pass, c.transport, req)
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
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(resp.Body, x.document), resp.Body}
	}
	return resp, nil
}

// correct prepares the repetition of a request whose token or version was refused. It returns the error of the request.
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

// authorize adds the token of the login, if it has one. Such a token is valid for other accounts too.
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

// value returns the value of an optional field, or the zero value.
func value[T any](field *T) (v T) {
	if field != nil {
		v = *field
	}
	return v
}

// optional returns the optional field for a text, which is nil for "".
func optional[T ~string](text T) *T {
	if text == "" {
		return nil
	}
	return &text
}
