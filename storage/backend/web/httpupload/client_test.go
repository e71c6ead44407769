package httpupload

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// source is the content of an upload. It notes how it is used.
type source struct {
	content webtest.Content
	// failAt is the byte at which reading fails with err, if err is not nil.
	failAt int64
	err    error

	opens, open, read, late atomic.Int64
	over                    atomic.Bool // Send has returned
}

func (s *source) Open(_ context.Context, offset, length int64) (io.ReadCloser, error) {
	s.opens.Add(1)
	if s.err != nil && s.failAt < 0 {
		return nil, s.err
	}
	s.open.Add(1)
	return &sourceReader{s: s, at: offset, r: io.LimitReader(s.content.Reader(offset), length)}, nil
}

type sourceReader struct {
	s  *source
	at int64
	r  io.Reader
}

func (r *sourceReader) Read(p []byte) (int, error) {
	if r.s.over.Load() {
		r.s.late.Add(1)
	}
	if r.s.err != nil && r.at >= r.s.failAt {
		return 0, r.s.err
	}
	if r.s.err != nil {
		p = p[:min(int64(len(p)), r.s.failAt-r.at)]
	}
	n, err := r.r.Read(p)
	r.at += int64(n)
	r.s.read.Add(int64(n))
	return n, err
}

func (r *sourceReader) Close() error {
	r.s.open.Add(-1)
	return nil
}

const secretQuery = "?token=S3CRET"

// newUpload is an upload of size bytes to url.
func newUpload(protocol outgoing.Protocol, url string, size int64) (*upload.Upload, *source) {
	s := &source{content: webtest.Content{Seed: 9, Generation: 1, Size: size}}
	method := http.MethodPut
	if protocol == outgoing.ProtocolPost {
		method = http.MethodPost
	}
	return &upload.Upload{
		URL: url, Method: method, Size: size, ContentType: "application/octet-stream", Open: s.Open,
		Headers: []place.Header{{Name: "Authorization", Value: "Bearer S3CRET"}},
		Session: outgoing.Session{Protocol: protocol},
	}, s
}

// noted records the calls to a Progress.
type noted struct {
	offsets []int64
	parts   []outgoing.SessionPart
}

func (n *noted) progress() upload.Progress {
	lock := make(chan struct{}, 1)
	return upload.Progress{
		Confirmed: func(offset int64, _ time.Time) { n.offsets = append(n.offsets, offset) },
		PartSent: func(p outgoing.SessionPart) {
			lock <- struct{}{}
			n.parts = append(n.parts, p)
			<-lock
		},
	}
}

// send sends an upload and checks the invariants of all uploads: the content is closed and not read
// afterwards, and failures reveal no secret.
func send(t testing.TB, c *Client, d *upload.Upload, s *source, from int64, n *noted) (*upload.Answer, *upload.Failure) {
	t.Helper()
	answer, f := c.Send(t.Context(), d, from, n.progress())
	s.over.Store(true)
	if s.open.Load() != 0 || s.late.Load() != 0 {
		t.Errorf("%d contents are open, %d reads came later", s.open.Load(), s.late.Load())
	}
	s.over.Store(false)
	checkFailure(t, f)
	if (answer == nil) == (f == nil) {
		t.Errorf("answer %v, failure %v", answer, f)
	}
	return answer, f
}

func checkFailure(t testing.TB, f *upload.Failure) {
	t.Helper()
	if f == nil {
		return
	}
	text := fmt.Sprintf("%v %+v %v", f.Err, f.Answer, f.Err.Err)
	if strings.Contains(text, "S3CRET") || f.Err.Code == "" || f.Err.Code == errcode.Internal {
		t.Errorf("the failure is %s", text)
	}
}

// newClient makes a client that may reach loopback and trusts o.
func newClient(t testing.TB, o *webtest.Origin, change ...func(*network.Config)) *Client {
	t.Helper()
	config := network.Config{Policy: network.ForegroundPolicy()}
	if o != nil {
		config.RootCAs = o.RootCAs()
	}
	for _, c := range change {
		c(&config)
	}
	routes, err := network.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(routes.Close)
	return New(routes)
}

// pipeClient returns a client that is connected to serve through memory, for use in a synctest
// bubble.
func pipeClient(t *testing.T, serve func(net.Conn, *http.Request), change ...func(*network.Config)) *Client {
	t.Helper()
	lookup, dial := webtest.Pipe(t, serve)
	return newClient(t, nil, append([]func(*network.Config){func(c *network.Config) {
		c.Lookup = lookup
		c.Dial = dial
	}}, change...)...)
}

// sinkClient reaches a sink.
func sinkClient(t testing.TB, s *webtest.Sink, change ...func(*network.Config)) *Client {
	t.Helper()
	return newClient(t, nil, append(change, func(c *network.Config) { c.RootCAs = s.RootCAs() })...)
}

// has fails the test unless the sink has the content at path.
func has(t testing.TB, sink *webtest.Sink, path string, s *source) webtest.SinkObject {
	t.Helper()
	o, ok := sink.Object(path)
	if want := s.content.SHA256(); !ok || o.SHA256 != want {
		t.Errorf("%s: %v, %d bytes %s, want %d bytes %s", path, ok, o.Size, o.SHA256, s.content.Size, want)
	}
	return o
}

func TestWholeDeliversExactly(t *testing.T) {
	speedtest.Slow(t)
	for _, tls := range []bool{false, true} {
		sink := webtest.NewSink(t, webtest.SinkOptions{TLS: tls})
		c := sinkClient(t, sink)
		for _, method := range []string{"PUT", "POST", "PATCH", "REPORT"} {
			for _, size := range []int64{0, 1, 4095, 100_000, 5 << 20} {
				path := fmt.Sprintf("/%s-%d", method, size)
				d, s := newUpload(outgoing.ProtocolPut, sink.URL(path+secretQuery), size)
				d.Method = method
				a, f := send(t, c, d, s, 0, &noted{})
				if f != nil || a.Redacted.StatusCode != 201 {
					t.Fatalf("the upload to %s = %+v, %+v; want status 201 and no failure", path, a, f)
				}
				if o := has(t, sink, path, s); o.ContentType != "application/octet-stream" {
					t.Errorf("%s: content type %q", path, o.ContentType)
				}
				if n := sink.Count(method, path); n != 1 || sink.Received(path) != size {
					t.Errorf("%s: %d requests, %d bytes", path, n, sink.Received(path))
				}
			}
		}
	}
}

func TestHeadersOfUploads(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	d, s := newUpload(outgoing.ProtocolPost, sink.URL("/h"), 1000)
	d.SHA256 = s.content.SHA256()
	d.Outgoing.DigestHeaders = true
	d.Outgoing.IdempotencyKey = `"key-1"`
	d.Headers = append(d.Headers, place.Header{Name: "Content-Type", Value: "text/csv"})
	if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); f != nil {
		t.Fatal(f.Err)
	}
	sum, _ := hex.DecodeString(d.SHA256)
	digest := "sha-256=:" + base64.StdEncoding.EncodeToString(sum) + ":"
	got := sink.Requests()[0].Header
	for name, want := range map[string]string{
		"Content-Type": "text/csv", "Idempotency-Key": `"key-1"`, "Content-Digest": digest, "Repr-Digest": digest,
		"Authorization": "Bearer S3CRET", "User-Agent": "godwit", "Content-Length": "1000", "Expect": "", "Transfer-Encoding": "",
	} {
		if g := got.Get(name); g != want || len(got[name]) > 1 {
			t.Errorf("%s: %q, want %q", name, got[name], want)
		}
	}
}

// An S3 version 2 signature covers the Content-Type, so a URL that was signed without that header
// must be requested without it.
func TestHeadersCanBeLeftOut(t *testing.T) {
	refuses := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.Header["Content-Type"])+len(r.Header["User-Agent"]) > 0 {
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, "<Error><Code>SignatureDoesNotMatch</Code></Error>")
		}
	})
	server := httptest.NewServer(refuses)
	defer server.Close()
	for _, protocol := range []outgoing.Protocol{outgoing.ProtocolPut, outgoing.ProtocolPost, outgoing.ProtocolRange} {
		d, s := newUpload(protocol, server.URL+"/f", 1000)
		d.Headers = []place.Header{{Name: "Content-Type"}, {Name: "User-Agent"}}
		if _, f := send(t, newClient(t, nil), d, s, 0, &noted{}); f != nil {
			t.Errorf("the %s upload without Content-Type and User-Agent failed: %+v", protocol, f)
		}
	}
	d, s := newUpload(outgoing.ProtocolPut, server.URL+"/f", 1000)
	if _, f := send(t, newClient(t, nil), d, s, 0, &noted{}); f == nil || !strings.Contains(f.Err.Message, "-H 'Content-Type:'") {
		t.Errorf("the upload with a refused signature fails with %+v, want a message that suggests -H 'Content-Type:'", f)
	}
}

func TestStatusesOfUploads(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	c := sinkClient(t, sink)
	for status, want := range map[int]struct {
		code    errcode.Code
		unknown bool
	}{
		304: {errcode.Status, false},
		400: {errcode.Status, false}, 401: {errcode.Status, false}, 404: {errcode.Status, false},
		408: {errcode.StatusRetry, false}, 409: {errcode.Status, false}, 412: {errcode.Status, false},
		413: {errcode.UploadTooLarge, false}, 416: {errcode.Status, false},
		421: {errcode.StatusRetry, false}, 425: {errcode.StatusRetry, false},
		429: {errcode.StatusRetry, false}, 500: {errcode.StatusRetry, true},
		501: {errcode.Status, false}, 502: {errcode.StatusRetry, true},
		503: {errcode.StatusRetry, false}, 504: {errcode.StatusRetry, true}, 507: {errcode.Status, false},
		520: {errcode.StatusRetry, true}, 529: {errcode.StatusRetry, true}, 599: {errcode.StatusRetry, true},
	} {
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Status: status, RetryAfter: "7"})
		d, s := newUpload(outgoing.ProtocolPut, sink.URL("/f"+secretQuery), 1000)
		_, f := send(t, c, d, s, 0, &noted{})
		if f == nil || f.Err.Code != want.code || f.Err.Status != status || f.Unknown != want.unknown || !f.Sent || f.Answer == nil {
			t.Errorf("after status %d the upload fails with %+v, want that status, the code %s, Unknown %t, Sent and a response",
				status, f, want.code, want.unknown)
			continue
		}
		if retry := f.Err.RetryAfter == 7*time.Second; retry != (want.code == errcode.StatusRetry) {
			t.Errorf("%d: retry after %v", status, f.Err.RetryAfter)
		}
	}
}

// A 303 means that the request was executed, and is never followed.
func TestSeeOtherIsTaken(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Status: 303, Location: "/result" + secretQuery})
	d, s := newUpload(outgoing.ProtocolPost, sink.URL("/f"), 1000)
	a, f := send(t, sinkClient(t, sink), d, s, 0, &noted{})
	if f != nil || a.Redacted.StatusCode != 303 || len(sink.Requests()) != 1 {
		t.Fatalf("the upload = %+v, %+v after %d requests; want status 303 and no failure after one request",
			a, f, len(sink.Requests()))
	}
	if h := a.Redacted.Headers; h[len(h)-1] != (place.Header{Name: "Location", Value: sink.URL("/result")}) {
		t.Errorf("the shown headers are %v, want the last one to be Location: %s", h, sink.URL("/result"))
	}
}

func TestRedirectsOfUploads(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	other := webtest.NewSink(t, webtest.SinkOptions{})
	plain := webtest.NewSink(t, webtest.SinkOptions{})
	secure := webtest.NewSink(t, webtest.SinkOptions{TLS: true})
	for _, tc := range []struct {
		name     string
		sink     *webtest.Sink
		location string
		want     errcode.Code
	}{
		{"same origin", plain, "/there", ""},
		{"same origin, https", secure, "/there", ""},
		{"nowhere", plain, "", errcode.RedirectBad},
		{"another origin", plain, other.URL("/there"), errcode.RedirectBody},
		{"https to http", secure, "http://" + secure.Addr() + "/there", errcode.Downgrade},
		{"itself", plain, "/from", errcode.RedirectMany},
	} {
		for _, status := range []int{301, 302, 307, 308} {
			for i, kind := range []webtest.SinkFaultKind{webtest.FaultStatus, webtest.FaultEarly} {
				tc.sink.Heal()
				tc.sink.Fault(webtest.SinkFault{
					Kind: kind, Path: "/from", Times: webtest.Always, Status: status, Location: tc.location,
				})
				before := tc.sink.Count("POST", "/there")
				d, s := newUpload(outgoing.ProtocolPost, tc.sink.URL("/from"+secretQuery), 100_000)
				d.Outgoing.RepeatUnsafe = i == 0
				if i > 0 {
					d.Outgoing.IdempotencyKey = "key"
				}
				_, f := send(t, sinkClient(t, tc.sink), d, s, 0, &noted{})
				if got := failureCode(f); got != tc.want {
					t.Errorf("%s: after a redirect of status %d the upload fails with %+v, want the code %q",
						tc.name, status, f, tc.want)
				}
				if tc.want == "" {
					has(t, tc.sink, "/there", s)
					if n := tc.sink.Count("POST", "/there") - before; n != 1 {
						t.Errorf("%s, %d: %d requests", tc.name, status, n)
					}
				}
			}
		}
	}
	if n := len(other.Requests()); n != 0 {
		t.Errorf("%d requests came to another origin", n)
	}
}

// A server may respond with 301 or 302 after executing a request. A request that must not be sent
// twice does not follow such a redirect.
func TestRedirectsOfOnlyRequests(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	for _, method := range []string{"POST", "PATCH", "PUT"} {
		for _, status := range []int{301, 302} {
			sink.Heal()
			sink.Fault(webtest.SinkFault{
				Kind: webtest.FaultStatus, Path: "/from", Times: webtest.Always, Status: status, Location: "/there",
			})
			before := len(sink.Requests())
			d, s := newUpload(outgoing.ProtocolPost, sink.URL("/from"), 1000)
			d.Method = method
			_, f := send(t, sinkClient(t, sink), d, s, 0, &noted{})
			made := len(sink.Requests()) - before
			switch {
			case method == "PUT":
				if f != nil || made != 2 {
					t.Errorf("%s, %d: %d requests, %+v", method, status, made, f)
				}
			case failureCode(f) != errcode.RedirectBad || !f.Unknown || made != 1:
				t.Errorf("%s, %d: %d requests, %+v", method, status, made, f)
			}
		}
	}
}

// If a server fails while handling a request, it is unknown whether the request was executed. The
// same holds for the nonstandard statuses with which a proxy reports such a failure.
func TestStatusesOfUnknownOutcome(t *testing.T) {
	for status, want := range map[int]bool{
		400: false, 408: false, 429: false, 499: false, 500: true, 501: false, 502: true, 503: false, 504: true, 507: false,
		520: true, 524: true, 599: true,
	} {
		r := Reply{URL: &url.URL{Scheme: "http", Host: "h"}, Status: status}
		if got := r.Refused().Unknown; got != want {
			t.Errorf("Refused().Unknown for status %d = %t, want %t", status, got, want)
		}
	}
}

func failureCode(f *upload.Failure) errcode.Code {
	if f == nil {
		return ""
	}
	return f.Err.Code
}

// An upload sends the password in the proxy's URL. A missing or wrong password is a definite
// failure.
func TestUploadThroughAProxyThatWantsAPassword(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		r.Header.Set("Authorization", r.Header.Get("Proxy-Authorization"))
		if user, password, ok := r.BasicAuth(); !ok || user != "bob" || password != "p@ss" {
			w.WriteHeader(http.StatusProxyAuthRequired)
		}
	}))
	t.Cleanup(proxy.Close)
	c := newClient(t, nil)
	for userinfo, want := range map[string]errcode.Code{"": errcode.ProxyAuth, "bob:wrong@": errcode.ProxyAuth, "bob:p%40ss@": ""} {
		d, _ := newUpload(outgoing.ProtocolPut, "http://name.invalid/f", 10)
		d.Network.Proxy = strings.Replace(proxy.URL, "://", "://"+userinfo, 1)
		_, f := c.Send(t.Context(), d, 0, upload.Progress{})
		if (want == "" && f != nil) || (want != "" && (f == nil || f.Err.Code != want || f.Unknown)) {
			t.Errorf("Send through a proxy with the userinfo %q fails with %+v, want the code %q and a known outcome",
				userinfo, f, want)
		}
	}
}

func TestPolicyHoldsForUploads(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	c := sinkClient(t, sink, func(c *network.Config) { c.Policy = network.Policy{} })
	d, s := newUpload(outgoing.ProtocolPut, sink.URL("/f"), 1000)
	if _, f := send(t, c, d, s, 0, &noted{}); failureCode(f) != errcode.Egress || f.Unknown || f.Sent {
		t.Errorf("the upload to a denied address fails with %+v, want the code %s, not Unknown and not Sent", f, errcode.Egress)
	}
	if len(sink.Requests()) != 0 {
		t.Error("a request was made")
	}
}

func TestUploadUsesHTTP1IfServerOffersHTTP2(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10, TLS: true, HTTP2: true})
	o.Handle("/f", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	c := newClient(t, o)
	d, s := newUpload(outgoing.ProtocolPut, o.URL("/f"), 1000)
	a, f := send(t, c, d, s, 0, &noted{})
	if f != nil || a.Redacted.StatusCode != 200 || o.Requests()[0].Proto != "HTTP/1.1" {
		t.Fatalf("the upload to a server with HTTP/2 = %+v, %+v; want status 200 over HTTP/1.1 (requests: %+v)",
			a, f, o.Requests())
	}
}
