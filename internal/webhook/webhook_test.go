package webhook

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// goodSecret is the secret from the published examples of Standard Webhooks.
const goodSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

func newWebhooks(t testing.TB, config network.Config) *Client {
	t.Helper()
	w, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// receiver answers every delivery with handler.
func receiver(t testing.TB, opts webtest.Options, handler http.HandlerFunc) *webtest.Origin {
	t.Helper()
	o := webtest.New(t, opts)
	o.Handle("/hook", handler)
	return o
}

// lastBody returns the body of the last request, which the origin has read.
func lastBody(o *webtest.Origin) []byte {
	all := o.Requests()
	return all[len(all)-1].Body
}

func delivery(url string) Delivery {
	return Delivery{URL: url, Secret: goodSecret, ID: "task1", ContentType: EventContentType, Body: []byte(`{"a":1}`)}
}

func TestDeliver(t *testing.T) {
	o := receiver(t, webtest.Options{TLS: true}, nil)
	o.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := Verify(goodSecret, r.Header, lastBody(o), time.Now()); err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		_, _ = io.WriteString(w, "thank you")
	}))
	w := newWebhooks(t, network.Config{Policy: network.ServerPolicy(webtest.Prefixes("127.0.0.0/8"), nil), RootCAs: o.RootCAs(), UserAgent: "godwit/1"})
	a, err := w.Deliver(t.Context(), delivery(o.URL("/hook")))
	if err != nil || a.Status != 200 || string(a.Body) != "thank you" {
		t.Fatalf(`Deliver = %+v, %v; want status 200 with the body "thank you"`, a, err)
	}
	r := o.Requests()[0]
	if r.Method != "POST" || string(r.Body) != `{"a":1}` || r.Header.Get("Webhook-Id") != "task1" ||
		r.Header.Get("Content-Type") != EventContentType || r.Header.Get("User-Agent") != "godwit/1" {
		t.Errorf(`the receiver got %+v, want a POST of {"a":1} with Webhook-Id task1, Content-Type %s and User-Agent godwit/1`,
			r, EventContentType)
	}
	unsigned := delivery(o.URL("/hook"))
	unsigned.Secret = ""
	if a, err := w.Deliver(t.Context(), unsigned); a.Status != 401 || codeOf(err) != errcode.WebhookStatus {
		t.Errorf("Deliver without a secret = %+v, %v; want status 401 and the code %s", a, err, errcode.WebhookStatus)
	}
}

func TestDeliverJudgesTheStatus(t *testing.T) {
	status := 0
	o := receiver(t, webtest.Options{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "/other?token=secret")
		w.Header().Set("Retry-After", "7200")
		w.WriteHeader(status)
	})
	w := newWebhooks(t, network.Config{Policy: network.ForegroundPolicy()})
	for _, tt := range []struct {
		status int
		code   errcode.Code
		asked  time.Duration
	}{
		{200, "", 0},
		{204, "", 0},
		{302, errcode.WebhookRedirect, 2 * time.Hour},
		{303, errcode.WebhookRedirect, 2 * time.Hour},
		{307, errcode.WebhookRedirect, 2 * time.Hour},
		{400, errcode.WebhookStatus, 2 * time.Hour},
		{410, errcode.WebhookGone, 2 * time.Hour},
		{503, errcode.WebhookStatus, 2 * time.Hour},
	} {
		status = tt.status
		a, err := w.Deliver(t.Context(), delivery(o.URL("/hook?token=secret")))
		if codeOf(err) != tt.code || a.Status != tt.status || a.RetryAfter != tt.asked {
			t.Errorf("Deliver = %+v, %v; want status %d, RetryAfter %v and the code %q", a, err, tt.status, tt.asked, tt.code)
		}
		if e, ok := errors.AsType[*errcode.Error](err); ok && (e.Status != tt.status || e.RetryAfter != tt.asked || strings.Contains(e.Error(), "secret")) {
			t.Errorf("the error of Deliver is %q with status %d and RetryAfter %v, want %d and %v, and no query in its text",
				e, e.Status, e.RetryAfter, tt.status, tt.asked)
		}
	}
	for _, r := range o.Requests() {
		if r.Path != "/hook" {
			t.Errorf("it went to %s", r.Path)
		}
	}
}

// TestWebhookMoved redirects to a different form of the receiver's address. A delivery follows a
// redirect within the host, as an unchanged POST. For a redirect elsewhere, the error names the
// target.
func TestWebhookMoved(t *testing.T) {
	other := receiver(t, webtest.Options{}, func(http.ResponseWriter, *http.Request) { t.Error("it went to another host") })
	location := ""
	status := 0
	o := receiver(t, webtest.Options{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", location)
		w.WriteHeader(status)
	})
	taken := func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.Header.Get("Authorization") != "Bearer x" || Verify(goodSecret, r.Header, lastBody(o), time.Now()) != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	}
	o.Handle("/hook/", http.HandlerFunc(taken))
	o.Handle("/v2", http.HandlerFunc(taken))
	w := newWebhooks(t, network.Config{Policy: network.ForegroundPolicy()})
	for name, tt := range map[string]struct {
		status   int
		location string
		names    string
	}{
		"slash":             {301, "/hook/", ""},
		"slash, 302":        {302, "hook/", ""},
		"slash, 307":        {307, o.URL("/hook/"), ""},
		"slash, 308":        {308, "/hook/", ""},
		"another path":      {308, "/v2", ""},
		"for a while":       {307, "/login?next=secret", o.URL("/login")},
		"another host":      {308, other.URL("/hook?secret"), other.URL("/hook")},
		"round and round":   {301, "/hook", o.URL("/hook")},
		"result by GET":     {303, "/hook/", o.URL("/hook/")},
		"no address":        {301, "", "301 Moved Permanently"},
		"another scheme":    {301, "ftp://h/", "301 Moved Permanently"},
		"not a redirection": {304, "/hook/", "304 Not Modified"},
	} {
		location = tt.location
		status = tt.status
		d := delivery(o.URL("/hook"))
		d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer x"}}
		a, err := w.Deliver(t.Context(), d)
		switch {
		case tt.names == "" && (err != nil || a.Status != 200):
			t.Errorf("%s: Deliver = %+v, %v; want status 200 after following the redirect", name, a, err)
		case tt.names != "" && (codeOf(err) != errcode.WebhookRedirect || !strings.HasSuffix(err.Error(), tt.names) || a.Status != tt.status):
			t.Errorf("%s: Deliver = %+v, %v; want status %d and an error with the code %s that ends in %q",
				name, a, err, tt.status, errcode.WebhookRedirect, tt.names)
		}
	}
}

// Plain http is permitted only for addresses that the operator has allowed, which is checked when
// dialing. https is permitted wherever downloads are.
func TestWebhooksNeedHTTPS(t *testing.T) {
	plain := receiver(t, webtest.Options{}, func(http.ResponseWriter, *http.Request) {})
	secure := receiver(t, webtest.Options{TLS: true}, func(http.ResponseWriter, *http.Request) {})
	named := func(o *webtest.Origin) string { // the origin by a name
		_, port, _ := net.SplitHostPort(o.Addr())
		return "://receiver.example:" + port + "/hook"
	}
	for name, tt := range map[string]struct {
		policy network.Policy
		url    string
		code   errcode.Code
	}{
		"foreground":           {network.ForegroundPolicy(), plain.URL("/hook"), ""},
		"named address":        {network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil), plain.URL("/hook"), ""},
		"name of it":           {network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil), "http" + named(plain), ""},
		"a redirect to":        {network.ServerPolicy(webtest.Prefixes("10.0.0.0/8"), nil), "http" + named(plain), errcode.Egress},
		"internal":             {network.ServerPolicy(nil, nil), plain.URL("/hook"), errcode.Egress},
		"name of internal":     {network.ServerPolicy(nil, nil), "http" + named(plain), errcode.Egress},
		"internal https":       {network.ServerPolicy(nil, nil), secure.URL("/hook"), errcode.Egress},
		"internal https, name": {network.ServerPolicy(nil, nil), "https" + named(secure), errcode.Egress},
		"unknown authority":    {network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil), secure.URL("/hook"), errcode.TLSVerify},
		"userinfo":             {network.ForegroundPolicy(), "http://u:pw@h/", errcode.URLUserinfo},
		"public over http":     {network.ServerPolicy(nil, nil), "http://8.8.8.8/", errcode.Egress},
	} {
		w := newWebhooks(t, network.Config{Policy: tt.policy, Lookup: func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
		}})
		_, err := w.Deliver(t.Context(), delivery(tt.url))
		if codeOf(err) != tt.code || (err != nil && strings.Contains(err.Error(), "pw")) {
			t.Errorf("%s: Deliver returns the error %v, want the code %q and no password in its text", name, err, tt.code)
		}
	}
}

// A name is denied if it resolves to a public address first and to a private one when dialed. Over
// http, a name is also denied if it changes from an allowed private address to a public one.
func TestWebhooksAreCheckedAtEveryDial(t *testing.T) {
	addrs := []string{"8.8.8.8", "127.0.0.1"}
	policy := network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil)
	dials := 0
	w := newWebhooks(t, network.Config{
		Policy: policy,
		Lookup: func(context.Context, string) ([]netip.Addr, error) {
			a := netip.MustParseAddr(addrs[0])
			addrs = addrs[1:]
			return []netip.Addr{a}, nil
		},
		Dial: func(context.Context, string, string) (net.Conn, error) {
			dials++
			return nil, errors.New("nobody")
		},
	})
	if _, err := w.Deliver(t.Context(), delivery("http://receiver.example/hook")); codeOf(err) != errcode.Egress || dials != 0 {
		t.Errorf("%v, %d dials", err, dials)
	}
	if _, err := w.Deliver(t.Context(), delivery("http://receiver.example/hook")); codeOf(err) == errcode.Egress || dials != 1 {
		t.Errorf("%v, %d dials", err, dials)
	}
}

func TestDeliverReadsABeginning(t *testing.T) {
	gone := make(chan struct{})
	o := receiver(t, webtest.Options{}, func(w http.ResponseWriter, r *http.Request) {
		defer close(gone)
		for chunk := bytes.Repeat([]byte("x"), 1<<20); ; { // until the client goes
			if _, err := w.Write(chunk); err != nil || r.Context().Err() != nil {
				return
			}
		}
	})
	w := newWebhooks(t, network.Config{Policy: network.ForegroundPolicy()})
	a, err := w.Deliver(t.Context(), delivery(o.URL("/hook")))
	if err != nil || a.Status != 200 || len(a.Body) != maxAnswer {
		t.Errorf("status %d, %d bytes, %v", a.Status, len(a.Body), err)
	}
	<-gone
}

// Nothing is sent to a receiver that cannot prove its identity.
func TestDeliverNeedsAGoodCertificate(t *testing.T) {
	for name, tt := range map[string]struct {
		opts  webtest.Options
		trust bool
		code  errcode.Code
	}{
		"good":              {webtest.Options{TLS: true}, true, ""},
		"unknown authority": {webtest.Options{TLS: true}, false, errcode.TLSVerify},
		"expired":           {webtest.Options{TLS: true, Cert: webtest.CertExpired}, true, errcode.TLSVerify},
		"of another":        {webtest.Options{TLS: true, Cert: webtest.CertWrongHost}, true, errcode.TLSVerify},
		"none":              {webtest.Options{}, false, errcode.TLSHandshake},
	} {
		o := receiver(t, tt.opts, func(http.ResponseWriter, *http.Request) {})
		config := network.Config{Policy: network.ForegroundPolicy()}
		if tt.trust {
			config.RootCAs = o.RootCAs()
		}
		_, err := newWebhooks(t, config).Deliver(t.Context(), delivery("https://"+o.Addr()+"/hook"))
		if codeOf(err) != tt.code || (len(o.Requests()) > 0) != (tt.code == "") {
			t.Errorf("%s: %v, %d requests", name, err, len(o.Requests()))
		}
	}
}

// pipeWebhooks returns a client that reaches serve over an in-memory connection, in the bubble's
// virtual time.
func pipeWebhooks(t *testing.T, serve func(net.Conn)) *Client {
	t.Helper()
	var servers sync.WaitGroup
	t.Cleanup(servers.Wait)
	return newWebhooks(t, network.Config{Policy: network.ForegroundPolicy(), Dial: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		servers.Go(func() {
			defer far.Close()
			_, _ = http.ReadRequest(bufio.NewReader(far))
			serve(far)
		})
		return near, nil
	}})
}

func TestDeliverEndsAfterHalfAMinute(t *testing.T) {
	const head = "HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n"
	for name, tt := range map[string]struct {
		serve  func(net.Conn)
		code   errcode.Code
		status int
		bytes  int
	}{
		"silence": {func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }, errcode.Timeout, 0, 0},
		// The status has arrived and determines the result.
		"a byte a second": {func(c net.Conn) {
			_, _ = io.WriteString(c, head)
			webtest.Trickle(c, 1000, time.Second)
		}, "", 200, 29},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := pipeWebhooks(t, tt.serve)
				start := time.Now()
				a, err := w.Deliver(t.Context(), delivery("http://127.0.0.1/hook"))
				if codeOf(err) != tt.code || a.Status != tt.status || time.Since(start) != deliveryTimeout || len(a.Body) < tt.bytes {
					t.Errorf("after %v: status %d, %d bytes, %v", time.Since(start), a.Status, len(a.Body), err)
				}
			})
		})
	}
}

func TestDeliverIsCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pipeWebhooks(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if _, err := w.Deliver(ctx, delivery("http://127.0.0.1/hook")); !errors.Is(err, context.Canceled) || codeOf(err) == "" {
			t.Errorf("the canceled Deliver returns %v, want an error that has a code and wraps context.Canceled", err)
		}
	})
}

func TestResolve(t *testing.T) {
	status := 200
	answer := ""
	o := receiver(t, webtest.Options{}, nil)
	o.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := Verify(goodSecret, r.Header, lastBody(o), time.Now()); err != nil {
			t.Error(err)
		}
		w.WriteHeader(status)
		if status != http.StatusNoContent {
			_, _ = io.WriteString(w, answer)
		}
	}))
	w := newWebhooks(t, network.Config{Policy: network.ForegroundPolicy()})
	resolve := func() (Resolution, error) {
		return w.Resolve(t.Context(), Delivery{URL: o.URL("/hook"), Secret: goodSecret, ID: "a.transfer", Body: []byte("{}")})
	}
	answer = `{"url": "HTTPS://H/x?sig=1", "headers": [{"name": "authorization", "value": " Bearer x "}]}`
	r, err := resolve()
	if err != nil || !r.Found || *r.URL != "https://h/x?sig=1" || len(*r.Headers) != 1 ||
		(*r.Headers)[0] != (place.Header{Name: "Authorization", Value: "Bearer x"}) {
		t.Errorf(`Resolve = %+v, %v; want the URL https://h/x?sig=1 and only the header "Authorization: Bearer x"`, r, err)
	}
	for _, none := range []int{204, 404} {
		status = none
		answer = ""
		if r, err := resolve(); err != nil || r.Found {
			t.Errorf("Resolve with status %d = %+v, %v; want nothing found and no error", none, r, err)
		}
	}
	for _, bad := range []int{301, 401, 410, 500} {
		status = bad
		if r, err := resolve(); err == nil || r.Found {
			t.Errorf("Resolve with status %d = %+v, %v; want nothing found and an error", bad, r, err)
		}
	}
	status = 200
	answer = `{"url": "https://h/secret"}` + strings.Repeat(" ", maxAnswer)
	if r, err := resolve(); codeOf(err) != errcode.WebhookStatus || r.Found || strings.Contains(err.Error(), "secret") {
		t.Errorf("Resolve with too long a response = %+v, %v; want nothing found, the code %s and no URL from the body in the error",
			r, err, errcode.WebhookStatus)
	}
}

// A truncated response is not accepted as a partial result.
func TestResolveNeedsTheWholeAnswer(t *testing.T) {
	w := pipeWebhooks(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n{\"url\": \"https://h/\"}")
	})
	r, err := w.Resolve(t.Context(), Delivery{URL: "http://127.0.0.1/", Secret: goodSecret, ID: "a"})
	if err == nil || r.Found {
		t.Errorf("Resolve with a truncated response = %+v, %v; want nothing found and an error", r, err)
	}
}

func TestParseResolutionRefuses(t *testing.T) {
	for _, body := range []string{
		"", "x", "[]", `"https://h/"`, `{"url": 1}`, `{"url": ""}`, `{"url": "gopher://h/etc"}`, `{"url": "https://u:secret@h/"}`,
		`{"uri": "https://h/"}`, `{"url": "https://h/", "secret": 1}`, `{"url": "https://h/"} {}`, `{"headers": {}}`,
		`{"headers": [{"name": "Range", "value": "x"}]}`, `{"headers": [{"name": "A", "value": "secret\r\nB: c"}]}`,
		`{"headers": [{"name": "A", "value": "b", "more": 1}]}`, `{"url": "https://h/"`,
	} {
		r, err := parseResolution([]byte(body))
		if err == nil || r.Found || strings.Contains(err.Error(), "secret") {
			t.Errorf(`parseResolution(%q) = %+v, %v; want nothing found and an error that does not contain "secret"`,
				body, r, err)
		}
	}
	for _, body := range []string{"{}", "null", `{"url": null}`} {
		if r, err := parseResolution([]byte(body)); err != nil || r.Found {
			t.Errorf("parseResolution(%q) = %+v, %v; want nothing found and no error", body, r, err)
		}
	}
}

func FuzzParseResolution(f *testing.F) {
	f.Add([]byte(`{"url": "https://h/", "headers": [{"name": "a", "value": "b"}]}`))
	f.Add([]byte(`{"headers": []}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		r, err := parseResolution(body)
		if (err != nil && r.Found) || r.Found != (r.URL != nil || r.Headers != nil) {
			t.Fatalf("parseResolution(%q) = %+v, %v; want Found exactly if there is a URL or headers, and never with an error",
				body, r, err)
		}
		if r.URL != nil {
			if again, err := place.NormalizeURL(*r.URL, "url"); err != nil || again != *r.URL {
				t.Errorf("%q is not normal", *r.URL)
			}
		}
	})
}

func codeOf(err error) errcode.Code {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e.Code
	}
	return ""
}

func TestSecretsAreMaskedInResponses(t *testing.T) {
	d := delivery("https://h/hooks/q7Rw2K%2BxVn4?sig=a%2Fb9Zt&v=1")
	d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer opensesame"}, {Name: "Accept", Value: "text/plain"}}
	got := maskSecrets([]byte("Cannot POST /hooks/q7Rw2K%2BxVn4?sig=a%2Fb9Zt&v=1 (q7Rw2K+xVn4, a/b9Zt, opensesame) as text/plain"), d)
	if want := "Cannot POST /hooks/REDACTED?sig=REDACTED&v=1 (REDACTED, REDACTED, REDACTED) as text/plain"; string(got) != want {
		t.Errorf("%s, want %s", got, want)
	}
}
