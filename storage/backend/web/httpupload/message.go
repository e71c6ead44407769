package httpupload

import (
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// Sender sends HTTP upload requests. It is safe for concurrent use.
type Sender struct {
	// OneLogin indicates that the server uses the same login for all folders, so a password rejected for one folder is
	// not tried for others.
	OneLogin bool

	routes *network.Routes
	config network.Config
}

// NewSender returns a Sender that reaches servers through routes.
func NewSender(routes *network.Routes) *Sender {
	return &Sender{routes: routes, config: routes.Config()}
}

// Message describes a single HTTP request in an upload.
type Message struct {
	Method, URL string
	// Header holds the protocol's headers, which take precedence over the user's.
	Header http.Header
	// Body, if not nil, returns the request body of Size bytes. It is called again for each
	// request.
	Body        func() (io.ReadCloser, error)
	Size        int64
	ContentType string
	Expect      bool
	// URLFromUser indicates that the user specified the request's URL, so its origin may differ from the upload's.
	URLFromUser bool
	// Fresh requests a new connection. If an idle connection were reused, the server might close it
	// at that moment, and the outcome of the request would be unknown.
	Fresh bool
	// Partial marks a request that sends part of a resumable upload. A 308 response without a Location header then
	// reports progress and is not a redirect.
	Partial bool
	// Once marks a request that must not be sent twice. Many servers respond with 301 or 302 after executing such a
	// request, so these redirects are not followed.
	Once bool
	// StillSafe, if not nil, allows a request marked Once to be retried after a 403 and a backoff. It reports whether
	// the caller's preconditions for the request still hold.
	StillSafe func() bool
	// NoIdempotencyKey omits the Idempotency-Key header. It is used when an upload makes several requests that must not
	// share a key.
	NoIdempotencyKey bool
	// Informed, if not nil, is called for each informational response. It must not block.
	Informed func(status int, header http.Header)
}

// Deliver sends one request of an upload and reads the whole response. It follows a redirect only
// if the redirect keeps the method and leads to the request's origin or to an origin that the user
// allows. Content and the user's headers never go anywhere else. A success response that arrives
// before all content was sent is a failure.
func (c *Sender) Deliver(ctx context.Context, d *upload.Upload, m Message) (*Reply, *upload.Failure) {
	home, first, e := m.endpoints(d)
	if e != nil {
		return nil, &upload.Failure{Err: upload.SendError(e, home)}
	}
	if !network.SameOrigin(home, first) {
		return c.follow(ctx, d, m, home, first)
	}
	attempt, e := c.routes.Logins.Request(ctx, m.Method, first, d.Headers, d.Network, c.OneLogin)
	if e != nil {
		return nil, &upload.Failure{Err: upload.SendError(e, first)}
	}
	defer attempt.End()
	r, f := c.follow(attempt.Context(ctx), d, m, home, first)
	if f == nil && trusts(d, home, r.URL) {
		attempt.Responded(r.Status, func() *errcode.Error { return r.Refused().Err })
	}
	return r, f
}

// follow sends a request and follows its redirects.
func (c *Sender) follow(ctx context.Context, d *upload.Upload, m Message, home, first *url.URL) (*Reply, *upload.Failure) {
	var e *errcode.Error
	sent := false
	target := first
	for redirects := 0; ; redirects++ {
		r, f := c.send(ctx, d, m, home, target)
		if f != nil {
			f.Sent = f.Sent || sent
			return nil, f
		}
		sent = sent || r.sent
		r.sent = sent
		if r.Status == http.StatusExpectationFailed && m.Expect {
			m.Expect = false // the server or a proxy does not support Expect (RFC 9110, section 10.1.1)
			continue
		}
		if m.final(r) {
			return r.whole()
		}
		if redirects >= c.config.MaxRedirects {
			e = errcode.Errorf(errcode.RedirectMany, "stopped after %d redirects", max(c.config.MaxRedirects, 0))
		} else {
			target, e = redirectTarget(d, first, target, r.Header)
		}
		if e != nil {
			e.Status = r.Status
			return nil, &upload.Failure{Err: upload.SendError(e, r.URL), Sent: sent, Answer: r.Answer()}
		}
	}
}

// final reports whether a response requires no further request. A 303 means that the request was
// executed (RFC 9110, section 15.4.4).
func (m *Message) final(r *Reply) bool {
	switch r.Status {
	case http.StatusSeeOther:
		return true
	case http.StatusMovedPermanently, http.StatusFound:
		return m.Once
	case http.StatusPermanentRedirect:
		return m.Partial && len(r.Header["Location"]) == 0
	}
	return !network.IsRedirect(r.Status)
}

// endpoints returns the URLs of the upload and of the request. Their origins may differ only if the
// user has allowed that.
func (m *Message) endpoints(d *upload.Upload) (home, target *url.URL, e *errcode.Error) {
	if home, e = network.ParseURL(d.URL); e != nil {
		return nil, nil, e
	}
	if target, e = network.ParseURL(m.URL); e != nil {
		return home, nil, e
	}
	if !m.URLFromUser && !trusts(d, home, target) {
		return home, nil, elsewhere(target)
	}
	return home, target, nil
}

// send sends a request and retries it after a 403 that may be caused by throttling.
func (c *Sender) send(ctx context.Context, d *upload.Upload, m Message, home, target *url.URL) (r *Reply, f *upload.Failure) {
	if m.Once && m.StillSafe == nil {
		return c.sendWithLogin(ctx, d, m, home, target)
	}
	access := hostgate.Writing
	if m.Method == http.MethodHead || m.Method == http.MethodOptions {
		access = hostgate.Reading
	}
	hostgate.RepeatForbidden(ctx, access, func() (*hostgate.Pass, int) {
		if r != nil && m.Once && !m.StillSafe() {
			return nil, 0
		}
		if r, f = c.sendWithLogin(ctx, d, m, home, target); f != nil {
			return nil, 0
		}
		return r.exchange.Result()
	})
	return r, f
}

// sendWithLogin sends a request and resends it as needed to answer authentication challenges. This is safe, because a
// challenged request was not executed.
func (c *Sender) sendWithLogin(ctx context.Context, d *upload.Upload, m Message, home, target *url.URL) (*Reply, *upload.Failure) {
	var auth network.Auth
	r, f := c.once(ctx, d, m, home, target, &auth)
	for f == nil && auth.Repeat {
		r, f = c.once(ctx, d, m, home, target, &auth)
	}
	return r, f
}

// once sends one request and follows no redirects.
func (c *Sender) once(ctx context.Context, d *upload.Upload, m Message, home, target *url.URL, auth *network.Auth) (*Reply, *upload.Failure) {
	if e := upload.MayChange(ctx); e != nil {
		return nil, &upload.Failure{Err: e}
	}
	through, err := c.routes.Reach(d.Network, target)
	if err != nil {
		return nil, &upload.Failure{Err: upload.SendError(network.OpenError(err, target), target)}
	}
	x := network.NewExchange(ctx, target.Host, through.Proxy)
	x.Informed = m.Informed
	x.Expect(c.AnswerTime(d, m.Method))
	defer x.Cancel(nil)
	if err := x.Enter(target); err != nil {
		return nil, &upload.Failure{Err: upload.SendError(network.OpenError(err, target), target)}
	}
	request, s, e := m.request(x.Context, d, home, target, c.config.UserAgent)
	if e != nil {
		return nil, &upload.Failure{Err: e}
	}
	defer s.Close() //nolint:errcheck // what was read of it counts
	if network.SameOrigin(home, target) {
		through.SetHost(request, d.Headers)
	}
	transport := through.Pooled
	if m.Fresh {
		transport = through.Fresh
	}
	resp, err := through.Send(x, transport, request, auth)
	x.Heard()
	if err != nil {
		f := s.failed(x, err, target)
		f.Unknown = f.Unknown && f.Err.Code != errcode.ProxyAuth && f.Err.Status != http.StatusUnauthorized
		return nil, f
	}
	x.Response = resp
	r := &Reply{URL: target, Status: resp.StatusCode, Header: resp.Header, exchange: x, elsewhere: !network.SameOrigin(home, target)}
	r.read(x, c.config.StallTimeout)
	_ = resp.Body.Close()
	read, left, _ := s.state()
	r.sent = read > 0
	r.Left = left
	return r, nil
}

// AnswerTime returns how long to wait for the server to start responding after the whole request has been sent. It is
// generous because the server may have to move a large file into place, and because some requests cannot safely be
// retried after a timeout.
func (c *Sender) AnswerTime(d *upload.Upload, method string) time.Duration {
	return c.config.ResponseTimeout(d.Network, method == http.MethodHead || method == http.MethodOptions)
}

// request builds the request and its body. It does not set GetBody, because net/http would then
// retry some requests automatically. If they have an Idempotency-Key, it would even retry requests
// that were already sent.
func (m *Message) request(ctx context.Context, d *upload.Upload, home, target *url.URL, agent string) (*http.Request, *sending, *errcode.Error) {
	s := &sending{}
	r, err := http.NewRequestWithContext(ctx, m.Method, target.String(), http.NoBody)
	if err != nil {
		return nil, nil, upload.SendError(errcode.Errorf(errcode.URLInvalid, "cannot create request"), target)
	}
	m.setHeaders(r, d, trusts(d, home, target), agent)
	if m.Body == nil || m.Size == 0 {
		return r, s, nil
	}
	if s.body, err = m.Body(); err != nil {
		return nil, nil, upload.ContentError(err)
	}
	s.size = m.Size
	s.left = m.Size
	r.Body = s
	r.ContentLength = m.Size
	if m.Expect {
		r.Header.Set("Expect", "100-continue")
	}
	return r, s, nil
}

// setHeaders sets the user's headers, if they may be sent, and then godwit's own. The user's
// Content-Type takes precedence if the request has content.
func (m *Message) setHeaders(r *http.Request, d *upload.Upload, trusted bool, agent string) {
	if trusted {
		network.SetUserHeaders(r.Header, d.Headers, true)
		if key := d.Outgoing.IdempotencyKey; key != "" && m.Body != nil && !m.NoIdempotencyKey {
			r.Header.Set("Idempotency-Key", key)
		}
	}
	if _, given := r.Header["User-Agent"]; !given {
		r.Header.Set("User-Agent", agent)
	}
	maps.Copy(r.Header, m.Header)
	_, given := r.Header["Content-Type"]
	if m.Body == nil {
		r.Header.Del("Content-Type")
	} else if !given && m.ContentType != "" {
		r.Header.Set("Content-Type", m.ContentType)
	}
}
