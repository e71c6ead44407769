package upload

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"godwit/internal/network"
	"godwit/internal/network/answers"
	"godwit/internal/network/location"
	"godwit/transfer/errcode"
)

// Sender makes the requests of uploads. It is safe for concurrent use.
type Sender struct {
	// OneLogin means that a refused password counts for all folders of a server.
	OneLogin bool

	routes *network.Routes
	config network.Config
}

// NewSender makes a Sender that reaches servers by these routes.
func NewSender(routes *network.Routes) *Sender {
	return &Sender{routes: routes, config: routes.Config()}
}

// Message is one request of an upload.
type Message struct {
	Method, URL string
	// Header is the protocol's; it goes before the user's.
	Header http.Header
	// Body delivers size bytes, anew for each request that is made; nil for none.
	Body        func() (io.ReadCloser, error)
	Size        int64
	ContentType string
	Expect      bool
	// Named: the user has named the URL, which may be of another origin than that
	// of the upload.
	Named bool
	// Fresh asks for a connection of its own. The server may close one that was
	// kept just when it is used, and then nobody knows what became of the request.
	Fresh bool
	// Partial: a 308 without a Location is no redirect, but says how much of the
	// content the server has.
	Partial bool
	// Once: it must not be made twice. Many servers answer 301 or 302 once they have
	// carried it out, so that these are not followed.
	Once bool
	// Keyless: it is one of several requests, which must not share a key.
	Keyless bool
	// Informed is told of informational answers, if it is not nil. It must not
	// block.
	Informed func(status int, header http.Header)
}

// Deliver makes one request of an upload and reads the answer whole. It follows
// redirects that keep the method within the origin of the request and to those that
// the user allows; content and the user's headers never go anywhere else. An answer that takes what was not
// even sent is a failure.
func (c *Sender) Deliver(ctx context.Context, d *Upload, m Message) (*Reply, *Failure) {
	home, first, e := m.endpoints(d)
	if e != nil {
		return nil, &Failure{Err: SendError(e, home)}
	}
	if !location.SameOrigin(home, first) {
		return c.follow(ctx, d, m, home, first)
	}
	attempt, e := c.routes.Logins.Request(ctx, m.Method, first, d.Headers, d.Network, c.OneLogin)
	if e != nil {
		return nil, &Failure{Err: SendError(e, first)}
	}
	defer attempt.End()
	r, f := c.follow(ctx, d, m, home, first)
	if f == nil && location.SameOrigin(home, r.URL) {
		attempt.Responded(r.Status, func() *errcode.Error { return r.Refused().Err })
	}
	return r, f
}

// follow makes a request along its redirects.
func (c *Sender) follow(ctx context.Context, d *Upload, m Message, home, first *url.URL) (*Reply, *Failure) {
	var e *errcode.Error
	sent, target := false, first
	for redirects := 0; ; redirects++ {
		var auth network.Auth
		r, f := c.once(ctx, d, m, home, target, &auth)
		for f == nil && auth.Repeat { // a refused request was not carried out
			r, f = c.once(ctx, d, m, home, target, &auth)
		}
		if f != nil {
			f.Sent = f.Sent || sent
			return nil, f
		}
		sent = sent || r.sent
		r.sent = sent
		if r.Status == http.StatusExpectationFailed && m.Expect {
			m.Expect = false // somebody on the way does not know it (RFC 9110, section 10.1.1)
			continue
		}
		if m.final(r) {
			return r.whole()
		}
		if redirects >= c.config.MaxRedirects {
			e = errcode.Errorf(errcode.RedirectMany, "the server redirected more than %d times", max(c.config.MaxRedirects, 0))
		} else {
			target, e = d.redirected(first, target, r.Header)
		}
		if e != nil {
			e.Status = r.Status
			return nil, &Failure{Err: SendError(e, r.URL), Sent: sent, Answer: r.Answer()}
		}
	}
}

// final tells that an answer asks for no other request. 303 says that this one was
// carried out (RFC 9110, section 15.4.4).
func (m *Message) final(r *Reply) bool {
	switch r.Status {
	case http.StatusSeeOther:
		return true
	case http.StatusMovedPermanently, http.StatusFound:
		return m.Once
	case http.StatusPermanentRedirect:
		return m.Partial && len(r.Header["Location"]) == 0
	}
	return !answers.IsRedirect(r.Status)
}

// endpoints are the URLs of the upload and of the request, which may be
// elsewhere only if the user has said so.
func (m *Message) endpoints(d *Upload) (home, target *url.URL, e *errcode.Error) {
	if home, e = location.Parse(d.URL); e != nil {
		return nil, nil, e
	}
	if target, e = location.Parse(m.URL); e != nil {
		return home, nil, e
	}
	if !m.Named && !d.trusts(home, target) {
		return home, nil, elsewhere(target)
	}
	return home, target, nil
}

// SendError is describe for uploads; u may be nil.
func SendError(e *errcode.Error, u *url.URL) *errcode.Error {
	e.Op = "send"
	if u != nil && e.Subject == "" {
		e.Subject = u.Host
	}
	return e
}

// once makes one request, without following anything.
func (c *Sender) once(ctx context.Context, d *Upload, m Message, home, target *url.URL, auth *network.Auth) (*Reply, *Failure) {
	through, err := c.routes.Reach(d.Network, target)
	if err != nil {
		return nil, &Failure{Err: SendError(network.OpenError(err, target), target)}
	}
	x := network.NewExchange(ctx, target.Host, through.Proxy)
	x.Informed = m.Informed
	x.Expect(c.AnswerTime(d, m.Method))
	defer x.Cancel(nil)
	request, s, e := m.request(x.Context, d, home, target, c.config.UserAgent)
	if e != nil {
		return nil, &Failure{Err: e}
	}
	defer s.Close() //nolint:errcheck // what was read of it counts
	if location.SameOrigin(home, target) {
		through.SetHost(request, d.Headers)
	}
	transport := through.Uploads
	if m.Fresh {
		transport = through.Fresh
	}
	resp, err := through.Send(x, transport, request, auth)
	x.Heard()
	if err != nil {
		f := s.failed(x, err, target)
		f.Unknown = f.Unknown && f.Err.Code != errcode.ProxyAuth
		return nil, f
	}
	x.Response = resp
	r := &Reply{URL: target, Status: resp.StatusCode, Header: resp.Header}
	r.read(x, c.config.StallTimeout)
	_ = resp.Body.Close()
	read, left, _ := s.state()
	r.sent, r.Left = read > 0, left
	return r, nil
}

// AnswerTime is how long the server may take to begin its answer once it has
// the whole request: it may have to put large content where it belongs, and a
// request that must not be made twice is lost when it is given up.
func (c *Sender) AnswerTime(d *Upload, method string) time.Duration {
	return c.config.Patience(d.Network, method == http.MethodHead || method == http.MethodOptions)
}

// request makes the request and its body. It has no GetBody: net/http would make
// some requests twice by itself, with an Idempotency-Key even those that were
// sent.
func (m *Message) request(ctx context.Context, d *Upload, home, target *url.URL, agent string) (*http.Request, *sending, *errcode.Error) {
	s := &sending{}
	r, err := http.NewRequestWithContext(ctx, m.Method, target.String(), http.NoBody)
	if err != nil {
		return nil, nil, SendError(errcode.Errorf(errcode.URLInvalid, "the request cannot be made"), target)
	}
	m.setHeaders(r, d, d.trusts(home, target), agent)
	if m.Body == nil || m.Size == 0 {
		return r, s, nil
	}
	if s.body, err = m.Body(); err != nil {
		return nil, nil, contentError(err)
	}
	s.size, s.left = m.Size, m.Size
	r.Body, r.ContentLength = s, m.Size
	if m.Expect {
		r.Header.Set("Expect", "100-continue")
	}
	return r, s, nil
}

// setHeaders sets the user's headers, if they may be sent, and then ours. The
// user's Content-Type counts where there is content.
func (m *Message) setHeaders(r *http.Request, d *Upload, trusted bool, agent string) {
	if trusted {
		network.SetUserHeaders(r.Header, d.Headers, true)
		if key := d.Outgoing.IdempotencyKey; key != "" && m.Body != nil && !m.Keyless {
			r.Header.Set("Idempotency-Key", key)
		}
	}
	if _, given := r.Header["User-Agent"]; !given {
		r.Header.Set("User-Agent", agent)
	}
	for name, values := range m.Header {
		r.Header[name] = values
	}
	if _, given := r.Header["Content-Type"]; m.Body == nil {
		r.Header.Del("Content-Type")
	} else if !given && m.ContentType != "" {
		r.Header.Set("Content-Type", m.ContentType)
	}
}
