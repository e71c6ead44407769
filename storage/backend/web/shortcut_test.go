package web

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const shortcutFile = "0123456789abcdef"

// download is a file behind a redirect, whose first response has been read. Each redirect has a new signature, a cookie
// and a checksum.
type download struct {
	t      *testing.T
	client *Client
	req    backend.Request
	// redirects and requests count the requests for the original URL and for its targets.
	redirects, requests atomic.Int32
	// instead, if set, may handle a request for a target, which then does not get the file.
	instead atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]
}

// startDownload redirects to the same origin, or to one that wants a login from the netrc file.
func startDownload(t *testing.T, sameOrigin bool) *download {
	d := &download{t: t}
	target := ""
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/latest" {
			w.Header().Set("X-Checksum-Sha256", fmt.Sprintf("%x", sha256.Sum256([]byte(shortcutFile))))
			w.Header().Set("Set-Cookie", "session=1")
			http.Redirect(w, r, fmt.Sprint(target, "/file?sig=", d.redirects.Add(1)), http.StatusFound)
			return
		}
		if hasKey := r.Header.Get("X-Api-Key") != ""; hasKey != sameOrigin || r.Header.Get("Cookie") != "session=1" {
			t.Errorf("the target got %v", r.Header)
		}
		if name, _, _ := r.BasicAuth(); !sameOrigin && name != "me" {
			w.Header().Set("WWW-Authenticate", "Basic")
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		d.requests.Add(1)
		if instead := d.instead.Load(); instead == nil || !(*instead)(w, r) {
			serveVersion(w, r, "1", shortcutFile)
		}
	})
	if !sameOrigin {
		other := httptest.NewServer(handler)
		t.Cleanup(other.Close)
		target = other.URL
	}
	home := httptest.NewServer(handler)
	t.Cleanup(home.Close)
	d.client = newClient(t, nil, func(c *network.Config) {
		c.Login = func(string) (name, password string, ok bool) { return "me", "secret", true }
	})
	d.req = first(home.URL + "/latest")
	d.req.Headers = []place.Header{{Name: "X-Api-Key", Value: "secret"}, place.LoginHeader("user:password")}
	d.req.Shortcuts = new(sync.Map)
	r, _, err := fetch(t, d.client, d.req)
	if err != nil {
		t.Fatal(err)
	}
	d.req.Validator = r.Validator
	d.req.Size = r.Size
	d.req.Offset = 4
	d.req.Length = 4
	return d
}

func serveVersion(w http.ResponseWriter, r *http.Request, tag, content string) {
	w.Header().Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
}

// rejectBefore makes reject handle the requests whose signature is older than the next one.
func (d *download) rejectBefore(reject http.HandlerFunc) {
	old := fmt.Sprint(d.redirects.Load())
	d.instead.Store(new(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Get("sig") != old {
			return false
		}
		reject(w, r)
		return true
	}))
}

// readRange checks a later range, and the number of redirects since the download started.
func (d *download) readRange(redirects int32) {
	d.t.Helper()
	r, got, err := fetch(d.t, d.client, d.req)
	if err != nil || string(got) != "4567" || r.Checksum.Algorithm != "sha256" {
		d.t.Fatalf("got %q, %v, %+v", got, err, r)
	}
	if got := d.redirects.Load(); got != redirects {
		d.t.Errorf("%d redirects, want %d", got, redirects)
	}
}

func TestRedirectIsFollowedOnce(t *testing.T) {
	for _, sameOrigin := range []bool{true, false} {
		d := startDownload(t, sameOrigin)
		d.readRange(1)
		d.readRange(1)
	}
}

func TestOnlyLaterRangesTakeAShortcut(t *testing.T) {
	for name, change := range map[string]func(*backend.Request){
		"check of the source": func(r *backend.Request) { r.Offset = 0 },
		"resume":              func(r *backend.Request) { r.Length = backend.UnknownSize },
		"whole file":          func(r *backend.Request) { r.Whole = true },
		"other download":      func(r *backend.Request) { r.Shortcuts = new(sync.Map) },
		"other URL":           func(r *backend.Request) { r.URL += "?other" },
		"other version":       func(r *backend.Request) { r.Validator.ETag = `"0"` },
	} {
		d := startDownload(t, true)
		change(&d.req)
		_, _, _ = fetch(t, d.client, d.req) // another version fails
		if d.redirects.Load() != 2 || d.requests.Load() != 2 {
			t.Errorf("%s: %d redirects and %d requests, want 2 of each", name, d.redirects.Load(), d.requests.Load())
		}
	}
}

func TestFailedShortcutFallsBackToTheChain(t *testing.T) {
	status := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	for name, reject := range map[string]http.HandlerFunc{
		"401":           status(http.StatusUnauthorized),
		"403":           status(http.StatusForbidden),
		"404":           status(http.StatusNotFound),
		"503":           status(http.StatusServiceUnavailable),
		"web page":      func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>link expired") },
		"redirect":      func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		"other version": func(w http.ResponseWriter, r *http.Request) { serveVersion(w, r, "2", strings.Repeat("x", 16)) },
		"no response":   func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		t.Run(name, func(t *testing.T) {
			for _, sameOrigin := range []bool{true, false} {
				d := startDownload(t, sameOrigin)
				known, _ := d.req.Shortcuts.Load(d.req.URL)
				known.(*shortcut).recorded = time.Now().Add(-time.Hour)
				d.rejectBefore(reject)
				d.readRange(2)
				d.readRange(2)
			}
		})
	}
}

func TestTargetThatWorksOnceIsNotTriedAgain(t *testing.T) {
	d := startDownload(t, true)
	known, _ := d.req.Shortcuts.Load(d.req.URL)
	known.(*shortcut).recorded = time.Now().Add(time.Hour) // stays recent on a busy machine
	for n := range int32(3) {
		d.rejectBefore(http.NotFound)
		d.readRange(2 + n)
	}
	if got := d.requests.Load(); got != 5 {
		t.Errorf("%d requests for targets, want 4 and one that fails", got)
	}
}

// A request without a validator relies on the redirect to identify the version, as those of package hf do.
func TestShortcutNeverMixesVersions(t *testing.T) {
	changed := func(w http.ResponseWriter, r *http.Request) bool {
		serveVersion(w, r, "2", strings.Repeat("x", 16))
		return true
	}
	d := startDownload(t, true)
	d.instead.Store(&changed)
	if _, _, err := fetch(t, d.client, d.req); code(err) != errcode.OtherCopy {
		t.Errorf("a range of another version gives %v", err)
	}

	d = startDownload(t, true)
	d.req.Validator = first("").Validator
	d.readRange(1)
	d.rejectBefore(func(w http.ResponseWriter, r *http.Request) { changed(w, r) })
	d.readRange(2)
}
