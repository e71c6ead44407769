package gcs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend/account"
	"godwit/storage/backend/objstore"
	"godwit/transfer/place"
)

const (
	apiPath = "/storage/v1"
	// requestTimeout is the timeout for requests that transfer no file data.
	requestTimeout = time.Minute
	// maxResponse is the maximum size of a JSON response in bytes.
	maxResponse = 16 << 20
	// maxKey is the maximum length of a key in bytes.
	maxKey = 1024
)

// client sends requests to one server with one identity. Its errors are of type *storage.Error.
type client struct {
	account.Login
	// noXML is set once the server is known not to support the XML API, as with some emulators.
	noXML atomic.Bool
}

func newClient(login account.Login) (c *client, err error) {
	if login.Secret != "" {
		login.Tokens, err = signWith(login.Secret)
	}
	return &client{Login: login}, err
}

// request describes an HTTP request. The op and name fields are used in error messages.
type request struct {
	op, name string
	// path is already URL-escaped.
	method, path string
	query        url.Values
	header       http.Header
	// body, if not nil, returns a reader for the request body, which is size bytes long.
	body func() io.ReadCloser
	size int
	// transport, if not nil, overrides the client's transport.
	transport *http.Transport
	// sentToken is the access token of the last attempt.
	sentToken string
}

func (r *request) fail(kind storage.Kind, cause error) error {
	return &storage.Error{Op: r.op, Name: r.name, Kind: kind, Err: cause}
}

// setJSON sets the request body to the JSON encoding of v.
func (r *request) setJSON(v any) {
	data, _ := json.Marshal(v) // cannot fail for this package's types
	payload := &objstore.Payload{Data: data}
	r.header = http.Header{"Content-Type": {"application/json"}}
	r.body = payload.Reader
	r.size = len(data)
}

// checkName returns an error if name is not a valid object name.
func checkName(name string) error {
	_, key, _ := strings.Cut(name, "/")
	switch {
	case key == "", key == ".", key == "..":
		return objstore.Invalid("validate", name, "URL has no object name")
	case len(key) > maxKey:
		return objstore.Invalid("validate", name, "object name exceeds 1024 bytes")
	case !utf8.ValidString(key), strings.ContainsAny(key, "\r\n"):
		return objstore.Invalid("validate", name, "object name must be valid UTF-8 without line breaks")
	}
	return nil
}

// escape escapes all but the unreserved characters, because the server reads a plus sign in a path as a space.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// objectsPath returns the path of the object collection for name's bucket, relative to apiPath.
func objectsPath(name string) string {
	bucket, _, _ := strings.Cut(name, "/")
	return "/b/" + escape(bucket) + "/o"
}

func keyOf(name string) string {
	_, key, _ := strings.Cut(name, "/")
	return key
}

func objectPath(name string) string { return objectsPath(name) + "/" + escape(keyOf(name)) }

// objectRequest returns a JSON API request for the named object.
func objectRequest(op, method, name string) *request {
	return &request{op: op, name: name, method: method, path: apiPath + objectPath(name), query: url.Values{}}
}

// identity returns the access token and the project of the account. Either may be "".
func (c *client) identity(ctx context.Context) (token, project string, err error) {
	if c.Tokens == nil {
		return "", c.User, nil
	}
	t, err := c.Tokens.Get(ctx)
	return t.Value, cmp.Or(c.User, t.QuotaProject), err
}

var errNoProject = errors.New("project is required; set GOOGLE_CLOUD_PROJECT or the remote's --user")

// send sends a request and retries once with a new token if the server rejects the old one. Any status other than 2xx,
// or 308 for an upload, is returned as an error.
func (c *client) send(ctx context.Context, r *request) (*http.Response, error) {
	resp, err := c.sendOnce(ctx, r)
	if c.Tokens == nil || statusOf(err) != http.StatusUnauthorized {
		return resp, err
	}
	if renewed, renewErr := c.Tokens.Renew(ctx, r.sentToken); !renewed {
		return nil, cmp.Or(renewErr, err)
	}
	return c.sendOnce(ctx, r)
}

func (c *client) sendOnce(ctx context.Context, r *request) (_ *http.Response, err error) {
	query := r.query.Encode()
	pass, err := hostgate.Enter(ctx, hostgate.Request{Subject: r.name + query})
	if err != nil {
		return nil, r.fail(storage.ErrUnavailable, err)
	}
	defer func() {
		if err != nil {
			pass.Leave()
		}
	}()
	token, project, err := c.identity(ctx)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, r.method, c.Endpoint+r.path, nil)
	if err != nil {
		return nil, r.fail(storage.ErrInvalid, err)
	}
	req.URL.RawQuery = query
	maps.Copy(req.Header, r.header)
	req.Header.Set("User-Agent", "godwit")
	if token != "" {
		if !place.SchemeNamed(req.URL.Scheme).TLS && !net.ParseIP(req.URL.Hostname()).IsLoopback() {
			return nil, objstore.Invalid("log in", req.URL.Host, "Google access tokens require TLS; "+
				"use an https:// endpoint or anonymous access")
		}
		req.Header.Set("Authorization", "Bearer "+token)
		r.sentToken = token
	}
	if c.RequesterPays {
		if project == "" {
			return nil, r.fail(storage.ErrDenied, errNoProject)
		}
		req.Header.Set("X-Goog-User-Project", project)
	}
	if r.size > 0 {
		req.Body = r.body()
		req.ContentLength = int64(r.size)
	}
	resp, err := objstore.RoundTrip(pass, objstore.Fenced{Next: cmp.Or(r.transport, c.Transport)}, req)
	if err != nil {
		return nil, r.interrupted(err)
	}
	wantsMore := resp.StatusCode == http.StatusPermanentRedirect && r.method == http.MethodPut
	if resp.StatusCode/100 == 2 || wantsMore {
		return resp, nil
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody)) // the status is enough
	return nil, r.refused(parseError(resp.StatusCode, body), resp.Header)
}

// result is the JSON body of a response.
type result interface {
	// valid reports whether the decoded body has the expected fields, as opposed to being unrelated JSON.
	valid() bool
}

var errNotAPI = objstore.IfForeign(errors.New("not a Google Cloud Storage response"), http.StatusOK)

// exchange is like send, but reads and closes the body. On success it decodes the body into out, unless out is nil.
func (c *client) exchange(ctx context.Context, r *request, out result) (*http.Response, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	switch {
	case err != nil:
		return nil, r.interrupted(err)
	case out == nil, resp.StatusCode == http.StatusPermanentRedirect:
	case json.Unmarshal(body, out) != nil, !out.valid():
		return nil, r.interrupted(errNotAPI)
	}
	return resp, nil
}

// call is like exchange, with a timeout and retries.
func (c *client) call(ctx context.Context, r *request, timeout time.Duration, out result) (resp *http.Response, err error) {
	err = retry(ctx, func() error {
		ctx, cancel := hostgate.WithTimeout(ctx, timeout)
		defer cancel()
		resp, err = c.exchange(ctx, r, out)
		return err
	})
	return resp, err
}

// retry is like [objstore.Retry], but returns ErrUnknown instead of ErrUnavailable if an earlier attempt may have
// succeeded.
func retry(ctx context.Context, do func() error) error {
	unknown := false
	err := objstore.Retry(ctx, func() error {
		err := do()
		unknown = unknown || storage.KindOf(err) == storage.ErrUnknown
		return err
	})
	if e, ok := errors.AsType[*storage.Error](err); ok && unknown && e.Kind == storage.ErrUnavailable {
		return withKind(err, storage.ErrUnknown)
	}
	return err
}
