package webhook

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// maxAnswer is how many bytes of a receiver's response are read. deliveryTimeout limits the
	// total time of a delivery. maxWait is the longest delay that an unavailable receiver may
	// request.
	maxAnswer       = 64 << 10
	deliveryTimeout = 30 * time.Second
	maxMoves        = 5
	maxWait         = 24 * time.Hour
)

// Client sends signed requests to receivers that users specify, as Standard Webhooks describes. It
// is safe for concurrent use and keeps no connections.
//
// It uses the same policy, roots and proxy as other requests. A delivery reveals who transfers
// what, so receivers are reached over https. Plain http is permitted only for addresses that the
// policy allows explicitly, which is checked when dialing. Redirects to a different host are not
// followed, because a receiver could otherwise have the data sent anywhere with a valid signature.
type Client struct {
	secure, plain *network.Routes
}

// Delivery is a webhook request.
type Delivery struct {
	// URL is in canonical form. Secret has the form whsec_…; if it is empty, the request is not signed.
	URL, Secret string
	// ID identifies the message and stays the same across retries.
	ID          string
	ContentType string
	Body        []byte
	// Headers are sent in addition to the client's own headers.
	Headers []place.Header
	// Timeout limits the whole delivery; 0 means 30 seconds.
	Timeout time.Duration
}

// Answer is a receiver's response.
type Answer struct {
	// Status is 0 if there was no response.
	Status int
	// Body is the start of the response body, at most 64 KiB, with the secrets of the delivery
	// masked.
	Body []byte
	// RetryAfter is the delay that the receiver requests, at most 24 hours.
	RetryAfter time.Duration
}

// New returns a Client. It returns the same errors as [network.New].
func New(config network.Config) (*Client, error) {
	config.OneRequest = true // deliveries are infrequent, so a reused connection may be dead
	secure, err := network.New(config)
	if err != nil {
		return nil, err
	}
	config.Policy = config.Policy.OnlyNamed()
	plain, err := network.New(config)
	if err != nil {
		return nil, err
	}
	return &Client{secure: secure, plain: plain}, nil
}

// Deliver sends one POST request and returns the response. The request is repeated if the receiver
// redirects within its host. Only 2xx is success. Other statuses are returned together with an
// error of code webhook.gone (410), webhook.redirect (3xx) or webhook.status. A received status
// determines the result even if reading the body fails. Errors are *errcode.Error; if ctx has
// ended, they wrap its error.
func (w *Client) Deliver(ctx context.Context, d Delivery) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(d.Timeout, deliveryTimeout))
	defer cancel()
	for moves := 0; ; moves++ {
		r, err := w.post(ctx, d)
		r.Body = maskSecrets(r.Body, d)
		switch {
		case err == nil:
			return r.Answer, nil
		case r.moved == "" || moves == maxMoves:
			return r.Answer, err
		}
		d.URL = r.moved
	}
}

// reply is a response along with any error from reading its body.
type reply struct {
	Answer
	cut error
	// moved is the redirect URL to resend the request to, or "".
	moved string
}

func (w *Client) post(ctx context.Context, d Delivery) (reply, *errcode.Error) {
	u, e := network.ParseURL(d.URL)
	if e != nil {
		e.Op = "deliver"
		return reply{}, e
	}
	resp, x, err := w.send(ctx, u, d, &network.Auth{})
	if err != nil {
		return reply{}, undelivered(err, u)
	}
	// Cancel the request before closing the body. Close alone would keep reading the body, whereas canceling drops the
	// connection.
	defer func() { x.Cancel(nil); _ = resp.Body.Close() }()
	r := reply{Answer: Answer{Status: resp.StatusCode}}
	r.Body, err = io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		r.cut = x.Explain(err)
	case len(r.Body) > maxAnswer:
		r.Body = r.Body[:maxAnswer]
		r.cut = errLongAnswer
	}
	if r.Status/100 == 2 {
		return r, nil
	}
	r.RetryAfter = network.RetryAfter(resp.StatusCode, resp.Header, time.Now(), maxWait)
	e = refused(r.Answer, u)
	target := resp.Header.Get("Location")
	if to, err := network.ResolveLocation(u, target); network.IsRedirect(r.Status) && target != "" && err == nil {
		e.Message += " and a redirect to " + place.RedactWebhook(to.String())
		if sameReceiver(r.Status, u, to) {
			r.moved = to.String()
		}
	}
	return r, e
}

// sameReceiver reports whether a redirect only corrects the receiver's address: by switching to
// https, by adding a trailing slash, or by permanently changing the path. Other temporary redirects
// often lead to a login page, which accepts any request.
func sameReceiver(status int, from, to *url.URL) bool {
	upgradesToTLS := from.Scheme == "http" && to.Scheme == "https" && from.Hostname() == to.Hostname()
	sameHost := network.SameOrigin(from, to) || upgradesToTLS
	switch status {
	case http.StatusMovedPermanently, http.StatusPermanentRedirect:
		return sameHost
	case http.StatusFound, http.StatusTemporaryRedirect:
		return sameHost && strings.TrimSuffix(from.Path, "/") == strings.TrimSuffix(to.Path, "/")
	}
	return false
}

var errLongAnswer = errors.New("response exceeds the read limit")

func (w *Client) send(ctx context.Context, u *url.URL, d Delivery, auth *network.Auth) (*http.Response, *network.Exchange, error) {
	c := w.secure
	if u.Scheme != "https" {
		c = w.plain
	}
	through, err := c.Reach(place.Network{}, u)
	if err != nil {
		return nil, nil, err
	}
	x := network.NewExchange(ctx, u.Host, through.Proxy)
	r, err := http.NewRequestWithContext(x.Context, http.MethodPost, u.String(), bytes.NewReader(d.Body))
	if err != nil {
		x.Cancel(nil)
		return nil, nil, errcode.Errorf(errcode.URLInvalid, "cannot create request")
	}
	r.Header.Set("User-Agent", c.Config().UserAgent)
	for _, h := range d.Headers {
		r.Header.Add(h.Name, h.Value)
	}
	r.Header.Set("Content-Type", d.ContentType)
	r.Header.Set("Accept-Encoding", "identity")
	if err := sign(r.Header, d.Secret, d.ID, d.Body, time.Now()); err != nil {
		x.Cancel(nil)
		return nil, nil, err
	}
	resp, err := through.Send(x, through.Pooled, r, auth)
	if err != nil {
		err = x.Explain(err)
		x.Cancel(nil)
		return nil, nil, err
	}
	x.Response = resp
	if auth.Repeat {
		x.Discard()
		return w.send(ctx, u, d, auth)
	}
	return resp, x, nil
}

// refused returns the error for a response that is not 2xx.
func refused(a Answer, u *url.URL) *errcode.Error {
	e := &errcode.Error{
		Code:       errcode.WebhookStatus,
		Op:         "deliver",
		Subject:    u.Host,
		Status:     a.Status,
		RetryAfter: a.RetryAfter,
		Message:    strings.TrimSpace(fmt.Sprintf("webhook receiver responded with %d %s", a.Status, http.StatusText(a.Status))),
	}
	switch {
	case a.Status == http.StatusGone:
		e.Code = errcode.WebhookGone
	case a.Status/100 == 3:
		e.Code = errcode.WebhookRedirect
	}
	return e
}

func undelivered(err error, u *url.URL) *errcode.Error {
	e := network.OpenError(err, u)
	e.Op = "deliver"
	return e
}
