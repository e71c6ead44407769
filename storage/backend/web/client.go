package web

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/network/cookies"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/web/autoindex"
	"godwit/storage/backend/web/httpupload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Client is the HTTP backend. It is safe for concurrent use.
type Client struct {
	// OneLogin indicates that the server uses the same login for all folders, so a password rejected for one folder is
	// not tried for others.
	OneLogin bool
	// FTP opens redirects to ftp:// and ftps:// URLs. If it is nil, such redirects are rejected.
	FTP backend.Backend
	// Cookies holds the initial cookies for each redirect chain. It may be nil.
	Cookies *cookies.Jar
	guard   backend.Guard
	// uploads implements the upload protocols.
	uploads *httpupload.Client
	routes  *network.Routes
	config  *network.Config
	// rangeLength is boundedRange, except in tests.
	rangeLength int64
	held        *heldURLs
}

// New returns a Client that connects to servers through routes.
func New(routes *network.Routes) *Client {
	return &Client{uploads: httpupload.New(routes), routes: routes, config: new(routes.Config()), rangeLength: boundedRange, held: new(heldURLs)}
}

// Close closes the idle connections.
func (c *Client) Close() { c.routes.Close() }

// openFile requests a range of a source and returns a response that was validated against the request. Errors are of
// type *errcode.Error, and wrap ctx's error if ctx is done. ctx also applies to reading the body, which the caller must
// close.
//
// If a response does not identify its version, the request is repeated with If-Range, which makes the server compare
// versions. Other requests omit If-Range, because some servers respond to it with the whole content.
func (c *Client) openFile(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if !req.OnlyReads() || !autoindex.MayBeNexus(req.URL) {
		return c.OpenObserved(ctx, req, nil)
	}
	if u, err := url.Parse(req.URL); err == nil {
		if usual := autoindex.NexusFile(u); usual != "" {
			return c.openInNexus(ctx, req, u, usual)
		}
	}
	return c.OpenObserved(ctx, req, nil)
}

// OpenObserved is like [Client.Open], but calls observe for each response before returning, including redirects and
// error responses.
func (c *Client) OpenObserved(ctx context.Context, req backend.Request, observe func(from *url.URL, status int, header http.Header)) (*backend.Response, error) {
	first, e := begin(&req)
	if e != nil {
		return nil, e
	}
	first.observe = observe
	first.ifRange = req.WholeIfChanged && req.Validator.IfRange() != ""
	first.cookies = c.Cookies.ForChain()
	if r := c.openShortcut(ctx, req, first); r != nil {
		return c.decode(ctx, req, first, r)
	}
	r, e := c.followOnce(ctx, &req, first)
	if e != nil && refusesOpenRange(&req, e) {
		if r := c.openBounded(ctx, req, first); r != nil {
			return r, nil
		}
	}
	if e != nil && errors.Is(e.Err, errUnlabeled) && req.Validator.IfRange() != "" {
		first.ifRange = true
		r, e = c.follow(ctx, &req, first)
	}
	if e != nil && errors.Is(e.Err, errEmpty) && req.Offset == 0 {
		req.Whole = true // no range of an empty file is satisfiable
		r, e = c.follow(ctx, &req, first)
	}
	if e != nil {
		return nil, e
	}
	if r.Length < 0 {
		c.confirmEnd(ctx, req, first, r)
	}
	return c.decode(ctx, req, first, r)
}

// begin validates a request and returns the first hop of its redirect chain. Only GET supports ranges (RFC 9110,
// section 14.2).
func begin(req *backend.Request) (hop, *errcode.Error) {
	u, e := network.ParseURL(req.URL)
	if e != nil {
		e.Op = "open"
		return hop{}, e
	}
	req.Method = cmp.Or(req.Method, http.MethodGet)
	if req.Offset < 0 || (req.Length == 0 && !req.Validator.FromFileServer()) || req.Length < content.UnknownSize {
		return hop{}, &errcode.Error{
			Code:    errcode.Internal,
			Op:      "open",
			Subject: u.Host,
			Message: "invalid range requested",
		}
	}
	req.Whole = req.Whole || req.Method != http.MethodGet
	if req.Whole {
		req.Offset = 0
	}
	home := u
	if req.Home != "" && req.Home != req.URL {
		home, e = network.ParseURL(req.Home)
	}
	h := hop{
		url:         u,
		requested:   u,
		method:      req.Method,
		body:        req.OpenBody,
		size:        req.BodySize,
		trusted:     e == nil && network.SameOrigin(home, u),
		unprotected: req.Unprotected,
	}
	if len(req.Body) > 0 {
		body := req.Body
		h.body = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		h.size = int64(len(body))
	}
	return h, nil
}

// follow sends a request and follows its redirects to the final response.
func (c *Client) follow(ctx context.Context, req *backend.Request, h hop) (*backend.Response, *errcode.Error) {
	for {
		x, err := c.send(ctx, req, &h)
		if err != nil {
			return nil, network.OpenError(err, h.url)
		}
		status := x.Response.StatusCode
		if h.observe != nil {
			h.observe(h.url, status, x.Response.Header)
		}
		if !network.IsRedirect(status) && !leadsOn(status, x.Response.Header) {
			r, e := c.accept(req, &h, x, resourceOf(h.requested, h.url))
			if e == nil {
				recordShortcut(req, h, r)
			}
			if e == nil && x.Response.ProtoMajor == 2 {
				r.Body = c.withFallback(ctx, *req, h, x, r)
			}
			if e != nil && errcode.IsMissing(e) && x.Resent() && h.method == http.MethodGet {
				// The request was resent after a lost connection. If the server delivers each file only once, the first
				// attempt may have consumed it, so report the lost connection rather than a missing file.
				e = network.OpenError(errcode.Errorf(errcode.Reset, "connection lost, and the file was not found on retry"), h.url)
			}
			return c.orEarlierMirror(ctx, req, h, r, e)
		}
		x.Discard()
		if h.redirects >= c.config.MaxRedirects {
			return nil, network.OpenError(errcode.Errorf(errcode.RedirectMany,
				"stopped after %d redirects", max(c.config.MaxRedirects, 0)), h.url)
		}
		h.earlier = append(slices.Clip(h.earlier), redirect{from: h.url, status: status, header: x.Response.Header})
		next, e := h.next(status, x.Response.Header["Location"])
		if e != nil {
			e.Status = status
			return nil, network.OpenError(e, h.url)
		}
		if h = next; !place.SchemeNamed(h.url.Scheme).OverHTTP() {
			r, e := c.openFTP(ctx, *req, h, resourceOf(h.requested, h.url))
			return c.orEarlierMirror(ctx, req, h, r, e)
		}
		if _, hasLogin := c.loginFor(&h); hasLogin {
			return c.followOnce(ctx, req, h)
		}
	}
}

// send sends the request for a single hop in a redirect chain, and retries read requests that may have been throttled.
// The error is not necessarily an *errcode.Error.
func (c *Client) send(ctx context.Context, req *backend.Request, h *hop) (x *network.Exchange, err error) {
	if !readsOneFile(h.method, req.Headers) {
		return c.sendWithLogin(ctx, req, h, isSmallRead(req, h))
	}
	hostgate.RepeatForbidden(ctx, hostgate.Reading, func() (*hostgate.Pass, int) {
		if x, err = c.sendWithLogin(ctx, req, h, isSmallRead(req, h)); err != nil {
			return nil, 0
		}
		switch x.Response.StatusCode {
		case http.StatusForbidden, http.StatusTooManyRequests, http.StatusServiceUnavailable:
			x.Discard() // only the header is needed
		}
		return x.Result()
	})
	return x, err
}

// readsOneFile reports whether a request reads a single file or its properties. Listings detect throttling separately.
func readsOneFile(method string, headers []place.Header) bool {
	if method == "PROPFIND" {
		return slices.Contains(headers, place.Header{Name: "Depth", Value: "0"})
	}
	return method == http.MethodGet || method == http.MethodHead
}

// sendWithLogin sends a request and resends it as needed to answer authentication challenges, or to replace its
// connection. small allows HTTP/2.
func (c *Client) sendWithLogin(ctx context.Context, req *backend.Request, h *hop, small bool) (*network.Exchange, error) {
	var auth network.Auth
	attempts := network.Attempts{SmallRead: small}
	for {
		x, err := c.sendOnce(ctx, req, h, &auth, &attempts)
		if err != nil && attempts.Again() {
			continue
		}
		if err != nil {
			return nil, err
		}
		h.cookies.Store(h.url, x.Response.Header["Set-Cookie"])
		if !auth.Repeat {
			h.withheld = auth.Withheld()
			return x, nil
		}
		x.Discard()
	}
}

func (c *Client) sendOnce(ctx context.Context, req *backend.Request, h *hop, auth *network.Auth, attempts *network.Attempts) (*network.Exchange, error) {
	through, err := c.routes.Reach(req.Network, h.url)
	if err != nil {
		return nil, err
	}
	x := network.NewExchange(ctx, h.url.Host, through.Proxy)
	attempts.Begin(x)
	x.TooSlow = func() { c.held.add(req.URL) }
	r, err := http.NewRequestWithContext(x.Context, h.method, h.url.String()+h.typeCode, http.NoBody)
	if err != nil {
		x.Cancel(nil)
		return nil, errcode.Errorf(errcode.URLInvalid, "cannot create request")
	}
	if err := x.Enter(h.url); err != nil {
		x.Cancel(nil)
		return nil, err
	}
	if h.body != nil {
		if r.Body, err = h.body(); err != nil {
			x.Cancel(nil)
			return nil, err
		}
		r.GetBody = h.body
		r.ContentLength = h.size
	}
	c.setHeaders(r, req, h)
	if h.trusted {
		through.SetHost(r, req.Headers)
	}
	timeout := c.responseTimeout(req)
	network.HoldLogins(ctx, timeout)
	timer := time.AfterFunc(timeout, panics.Guard(x.Context, func() {
		x.TooSlow()
		x.Cancel(network.ErrNoAnswer)
	}))
	race := c.startRace(ctx, x, req, h, *auth)
	x.Response, err = through.Send(x, through.Pooled, r, auth)
	timer.Stop()
	if err != nil {
		err = x.Explain(err)
		x.Cancel(nil)
	}
	if faster, won := race.Finish(err == nil && x.Response.StatusCode < http.StatusBadRequest); won {
		if err == nil {
			x.Discard()
		}
		*auth = faster.auth
		return faster.x, nil
	}
	if err != nil {
		return nil, err
	}
	return x, nil
}

// responseTimeout returns how long to wait for the start of the response to a request.
func (c *Client) responseTimeout(req *backend.Request) time.Duration {
	most := c.config.ResponseTimeout(req.Network, false)
	if req.Length <= 0 || req.Whole {
		return most
	}
	return min(most, c.config.ResponseTimeout(req.Network, true)*c.held.tolerance(req.URL))
}

// These header values are shared by all requests, and must not be modified.
var (
	anyType          = []string{"*/*"}
	identityEncoding = []string{"identity"}
)

// setHeaders sets godwit's and the user's request headers.
func (c *Client) setHeaders(r *http.Request, req *backend.Request, h *hop) {
	r.Header["Accept"] = anyType
	r.Header.Set("User-Agent", c.config.UserAgent)
	if !req.Whole {
		r.Header["Accept-Encoding"] = identityEncoding
	}
	network.SetUserHeaders(r.Header, h.userHeaders(req), h.trusted)
	if given := r.Header.Get("Accept-Encoding"); given != "" && given != "identity" {
		r.Header.Set("Accept-Encoding", acceptedEncoding(req, given))
	}
	if login, ok := c.loginFor(h); ok {
		r.Header.Set(login.Name, login.Value)
	}
	given := strings.Join(r.Header["Cookie"], "; ")
	if all := h.cookies.Header(h.url, given); all == "" {
		r.Header.Del("Cookie")
	} else if all != given {
		r.Header.Set("Cookie", all)
	}
	if req.Whole {
		return
	}
	value := "bytes=" + strconv.FormatInt(req.Offset, 10) + "-"
	if req.Length >= 0 { // a length of 0 is meant for an FTP server behind a redirect
		value += strconv.FormatInt(req.Offset+max(req.Length, 1)-1, 10)
	}
	r.Header.Set("Range", value)
	if h.ifRange {
		r.Header.Set("If-Range", req.Validator.IfRange())
	}
}

// accept validates the final response of a redirect chain and takes ownership of its body.
func (c *Client) accept(req *backend.Request, h *hop, x *network.Exchange, resource string) (*backend.Response, *errcode.Error) {
	header := x.Response.Header
	r, e := judge(req, &answer{
		status:      x.Response.StatusCode,
		header:      header,
		length:      x.Response.ContentLength,
		ranged:      !req.Whole,
		conditional: h.ifRange,
		now:         time.Now(),
		resource:    resource,
	})
	if e != nil {
		if e.Status == 0 {
			e.Status = x.Response.StatusCode
		}
		x.Discard()
		c.explainLogin(h, e)
		return nil, network.OpenError(e, h.url)
	}
	r.Redacted = network.RedactedResponse(h.url, x.Response.StatusCode, header)
	r.Moved = h.redirects > 0 && !h.temporary
	r.NextLink = network.NextLink(header)
	r.Checksum = h.checksum(header, r)
	config := *c.config
	if !r.Ranges || !r.Validator.Strong() {
		// This download cannot be resumed, so be more tolerant of a slow response before aborting it.
		config.StallTimeout = max(config.StallTimeout, c.responseTimeout(req))
		config.MinRate = -1
	} else {
		tolerance := c.held.tolerance(req.URL)
		config.StallTimeout *= tolerance
		config.RateWindow *= tolerance
	}
	r.Body = x.Body(r.Length, config)
	r.Delimited = x.Delimited()
	if len(x.Response.Trailer) == 0 { // replacing the response would lose its digest
		r.Pass = x.Pass()
	}
	if !req.HasChecksum {
		checkTrailer(r, x.Response)
	}
	return r, nil
}
