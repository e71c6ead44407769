package hf_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/hf/hftest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const model = "hf://" + hftest.Model

var files = map[string][]byte{"config.json": []byte("{}"), "empty": nil, "sub/a": []byte("a"), "weights": bytes.Repeat([]byte("w"), 5000)}

func newClient(t *testing.T, config hf.Config) *hf.Client {
	routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
	if err != nil {
		t.Fatal(err)
	}
	c := hf.New(routes, config)
	t.Cleanup(c.Close)
	return c
}

func start(t *testing.T, token string, faults hftest.Faults) (*hftest.Hub, *hf.Client) {
	hub := hftest.New(t)
	hub.Commit(files)
	hub.Set(faults)
	return hub, newClient(t, hf.Config{Endpoint: hub.URL + "/", Token: token})
}

func read(t *testing.T, c *hf.Client, req backend.Request) (*backend.Response, []byte) {
	t.Helper()
	r, err := c.Open(t.Context(), req)
	if err != nil {
		t.Fatalf("Open of %s failed: %v", req.URL, err)
	}
	defer func() { _ = r.Body.Close() }()
	got, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatalf("reading the body of %s failed: %v", req.URL, err)
	}
	return r, got
}

func at(url string) backend.Location { return backend.At(url) }

type committer struct{ *hftest.Hub }

func (c committer) Put(_ *testing.T, name string, content []byte, _ time.Time) {
	c.Commit(map[string][]byte{name: content})
}

func (committer) Get(t *testing.T, _ string) ([]byte, bool) {
	t.Fatal("the backend does not write")
	return nil, false
}

func TestSuite(t *testing.T) {
	hub, c := start(t, hftest.Token, hftest.Faults{Private: true})
	backendtest.Run(t, backendtest.Place{Backend: c, Root: at("hf://datasets/" + hftest.Dataset + "@refs/pr/1/"), Files: committer{hub}, Commits: true, ReadOnly: true})
}

func TestEveryFileHasTheListedHash(t *testing.T) {
	for _, faults := range []hftest.Faults{{}, {NoHashes: true}, {NoOpenRanges: true}, {Damaged: true}} {
		_, c := start(t, "", faults)
		count := 0
		for info, err := range c.List(t.Context(), at(model), backend.ListOptions{Recursive: true}) {
			count++
			if err != nil {
				t.Fatal(err)
			}
			req := at(model + "/" + info.Path).Request()
			req.Whole = true
			r, got := read(t, c, req)
			d := content.NewDigester(r.Checksum.Algorithm)
			_, _ = d.Write(got)
			intact := bytes.Equal(got, files[info.Path])
			if info.ETag != r.Validator.ETag || (d.Sum() == r.Checksum.Digits) != intact || (!intact && !faults.Damaged) {
				t.Errorf("%+v: %+v has %s and the content %s", faults, info, r.Checksum, d.Sum())
			}
		}
		if count != len(files) {
			t.Errorf("%+v: %d files", faults, count)
		}
	}
}

func TestListingIsOfOneCommit(t *testing.T) {
	hub, c := start(t, "", hftest.Faults{})
	hub.Set(hftest.Faults{Before: func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Has("cursor") {
			faulttest.Hit(t)
			hub.Commit(map[string][]byte{"a/new": nil})
		}
		return false
	}})
	got := backendtest.Paths(c.List(t.Context(), at(model), backend.ListOptions{Recursive: true}))
	if want := []string{"config.json", "empty", "sub/a", "weights"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	head := hub.Commit(nil)
	if url, err := c.Pin(t.Context(), at(model+"/sub/")); url != model+"@"+head+"/sub/" {
		t.Errorf("Pin = %q, %v", url, err)
	}
}

func TestBrokenListingsFail(t *testing.T) {
	for name, page := range map[string]struct{ link, body string }{
		"cut":          {"", `[{"type":"file","path":"sub/a","size":1}`},
		"null":         {"", `null`},
		"page":         {"", `<html>`},
		"loop":         {`<?cursor=1>; rel="next"`, `[]`},
		"no cursor":    {`</next>; rel="next"`, `[]`},
		"other folder": {"", `[{"type":"file","path":"a","size":1}]`},
		"no size":      {"", `[{"type":"file","path":"sub/a"}]`},
	} {
		_, c := start(t, "", hftest.Faults{Before: func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.Contains(r.URL.Path, "/tree/") {
				return false
			}
			w.Header().Set("Link", page.link)
			_, _ = io.WriteString(w, page.body)
			return true
		}})
		if got := backendtest.Paths(c.List(t.Context(), at(model+"/sub/"), backend.ListOptions{})); len(got) != 1 || got[0][0] != '!' {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestMissingPageIsNoMissingFolder(t *testing.T) {
	_, c := start(t, "", hftest.Faults{Before: func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case !strings.Contains(r.URL.Path, "/tree/"):
			return false
		case r.URL.Query().Has("cursor"):
			w.Header().Set("X-Error-Code", "EntryNotFound")
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Header().Set("Link", `<?cursor=1>; rel="next"`)
			_, _ = io.WriteString(w, "[]")
		}
		return true
	}})
	if got := backendtest.Paths(c.List(t.Context(), at(model+"/sub/"), backend.ListOptions{})); len(got) != 1 || got[0] != "!list.failed" {
		t.Errorf("got %q", got)
	}
}

func TestResumeAfterHistoryWasRewritten(t *testing.T) {
	hub, c := start(t, "", hftest.Faults{})
	req := at(model + "/weights").Request()
	r, _ := read(t, c, req)
	req.Validator = r.Validator
	req.Offset = 4000
	hub.Commit(nil)
	hub.Squash()
	if _, got := read(t, c, req); len(got) != 1000 {
		t.Errorf("got %d bytes", len(got))
	}
	hub.Commit(map[string][]byte{"weights": bytes.Repeat([]byte("x"), 5000)})
	if _, err := c.Open(t.Context(), req); err == nil || backend.AsError(err).Code != errcode.SourceChanged {
		t.Errorf("got %v", err)
	}
}

func TestRefusals(t *testing.T) {
	limited := hftest.Faults{Before: func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("RateLimit", `"api";r=5;t=200, "resolvers";r=0;t=55`)
		w.WriteHeader(http.StatusTooManyRequests)
		return true
	}}
	for _, c := range []struct {
		url, token string
		faults     hftest.Faults
		code       errcode.Code
		text       string
	}{
		{model + "/empty", "", hftest.Faults{Gated: true}, errcode.HubDenied, "is gated"},
		{model + "/empty", "", hftest.Faults{Private: true}, errcode.HubNotFound, "requires HF_TOKEN"},
		{model + "/empty", "hf_wrong", hftest.Faults{}, errcode.HubDenied, "rejected the token"},
		{model + "/empty", "hf_a\nb", hftest.Faults{}, errcode.HubDenied, "control character"},
		{model + "s/empty", hftest.Token, hftest.Faults{}, errcode.HubNotFound, "not found in the hub's models"},
		{model + "@v2/empty", "", hftest.Faults{}, errcode.HubNotFound, `"v2"`},
		{model + "/missing", "", hftest.Faults{}, errcode.SourceMissing, `"missing"`},
		{model + "/sub", "", hftest.Faults{}, errcode.Status, "use -r"},
		{model + "/empty", "", limited, errcode.StatusRetry, "rate limit"},
	} {
		_, client := start(t, c.token, c.faults)
		_, err := client.Stat(t.Context(), at(c.url))
		if err == nil {
			t.Fatalf("%s: no error, want %q", c.url, c.text)
		}
		e := backend.AsError(err)
		if e.Code != c.code || !strings.Contains(e.Message, c.text) || strings.Contains(e.Error(), "hf_") ||
			(e.RetryAfter == 55*time.Second) != (c.code == errcode.StatusRetry) {
			t.Errorf("%s: got %v after %s, want %s with %q", c.url, e, e.RetryAfter, c.code, c.text)
		}
	}
}

func TestTokenOfServiceIsNotCombinedWithSettingsOfCallers(t *testing.T) {
	hub, _ := start(t, "", hftest.Faults{Private: true})
	c := newClient(t, hf.Config{Endpoint: hub.URL, Token: hftest.Token, Shared: true})
	proxy := hftest.New(t)
	proxy.Set(hftest.Faults{Before: faulttest.Optional(t, func(http.ResponseWriter, *http.Request) bool {
		t.Error("the caller's proxy was used")
		return false
	})})
	file := backend.Location{End: place.End{
		Place:   place.Of(model + "/weights"),
		Network: place.Network{Proxy: proxy.URL},
	}}
	read(t, c, file.Request())

	file = backend.Location{End: place.End{
		Place:   file.Place,
		Headers: []place.Header{{Name: "Authorization", Value: "Bearer own"}},
	}}
	if _, err := c.Stat(t.Context(), file); err == nil {
		t.Error("the caller's token has no precedence")
	}
}

func TestExpiredSavedLogin(t *testing.T) {
	hub, _ := start(t, "", hftest.Faults{})
	c := newClient(t, hf.Config{Endpoint: hub.URL, Token: "hf_expired", SavedIn: "/saved/token"})
	if _, got := read(t, c, at(model+"/weights").Request()); !bytes.Equal(got, files["weights"]) {
		t.Errorf("got %d bytes of a public file", len(got))
	}
	if got := backendtest.Paths(c.List(t.Context(), at(model), backend.ListOptions{Recursive: true})); len(got) != len(files) {
		t.Errorf("a public repository has the files %q", got)
	}
	own := at(model + "/weights")
	own.Headers = []place.Header{{Name: "Authorization", Value: "Bearer own"}}
	if _, err := c.Stat(t.Context(), own); err == nil || !strings.Contains(err.Error(), "rejected the token") {
		t.Errorf("with a token of the user: %v", err)
	}
	for _, faults := range []hftest.Faults{{Private: true}, {Gated: true}} {
		hub.Set(faults)
		_, err := c.Stat(t.Context(), at(model+"/weights"))
		if !errcode.Has(err, errcode.HubDenied) || !strings.Contains(err.Error(), "/saved/token") || !strings.Contains(err.Error(), "hf auth login") {
			t.Errorf("%+v: %v", faults, err)
		}
	}
}

func TestMirrorRedirects(t *testing.T) {
	noToken := func(_ http.ResponseWriter, r *http.Request) bool {
		faulttest.Hit(t)
		if r.Header.Get("Authorization") != "" {
			t.Error("the mirror's token has reached the hub")
		}
		return false
	}
	hub, _ := start(t, "", hftest.Faults{Before: noToken})
	mirror := func(target func(*http.Request) string) *hf.Client {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, hub.URL+target(r), http.StatusPermanentRedirect)
		}))
		t.Cleanup(server.Close)
		return newClient(t, hf.Config{Endpoint: server.URL, Token: hftest.Token})
	}
	c := mirror(func(r *http.Request) string { return r.RequestURI })
	count := 0
	for info, err := range c.List(t.Context(), at(model), backend.ListOptions{Recursive: true}) {
		if err != nil {
			t.Fatal(err)
		}
		count++
		req := at(model + "/" + info.Path).Request()
		req.Whole = true
		if r, got := read(t, c, req); !bytes.Equal(got, files[info.Path]) || r.Validator.ETag != info.ETag {
			t.Errorf("%s has %d bytes and the tag %s, want %s", info.Path, len(got), r.Validator.ETag, info.ETag)
		}
	}
	if count != len(files) {
		t.Errorf("got %d files", count)
	}

	lossy := mirror(func(r *http.Request) string { return r.URL.Path })
	if got := backendtest.Paths(lossy.List(t.Context(), at(model), backend.ListOptions{Recursive: true})); len(got) != 1 || got[0][0] != '!' {
		t.Errorf("a mirror that drops the query lists %q", got)
	}

	hub.Set(hftest.Faults{Private: true, Before: noToken})
	if _, err := c.Stat(t.Context(), at(model+"/weights")); err == nil || !strings.Contains(err.Error(), "redirects to "+hub.URL) {
		t.Errorf("for a private repository: %v", err)
	}
}

func TestListingThatRepeatsItself(t *testing.T) {
	const entry = `{"type":"file","path":"a","size":1}`
	var pages atomic.Int64
	_, c := start(t, "", hftest.Faults{Before: func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path, "/tree/") {
			return false
		}
		if n := pages.Add(1); n < 100 {
			w.Header().Set("Link", fmt.Sprintf(`<?cursor=%d>; rel="next"`, n))
		}
		_, _ = io.WriteString(w, "["+strings.Repeat(entry+",", 500)+entry+"]")
		return true
	}})
	if got := backendtest.Paths(c.List(t.Context(), at(model+"/"), backend.ListOptions{})); !slices.Equal(got, []string{"!list.failed"}) {
		t.Errorf("got %q, want list.failed", got)
	}
}
