package azure

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/errcode"
)

// behind returns a scene whose requests go to a handler.
func behind(t *testing.T, handler http.HandlerFunc) scene {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return scene{b: open(t, withKey(server.URL+"/"+azuretest.Account)), root: "az://box/"}
}

func TestRefusalsNameTheirCause(t *testing.T) {
	fake, _ := newScene(t)
	for _, c := range []struct{ secret, name, want string }{
		{azuretest.Key, "other/f", "container does not exist"},
		{"d3Jvbmc=", "box/f", "key, SAS or token is invalid"},
		{"sp=d&sig=hidden", "box/f", "; add it to the SAS"},
		{"", "box/f", "not public"},
		{azuretest.Key, "name.blob.core.windows.net/box/f", "without the account"},
		{azuretest.Key, `box/a\b`, "backslash"},
		{azuretest.Key, "box/a.", "strips trailing dots"},
		{azuretest.Key, "box/a/../b", "strips trailing dots"},
	} {
		s := scene{b: open(t, account.Settings{Endpoint: fake.Endpoint, Secret: c.secret, Anonymous: c.secret == ""}), root: urlPrefix}
		for _, err := range []error{errorOf(s.b.Stat(t.Context(), s.at(c.name))), s.put(t, c.name, "x", optionsFor("x"))} {
			if e := backend.AsError(err); !strings.Contains(e.Message, c.want) || e.Code.Retryable() || strings.Contains(e.Error(), "hidden") {
				t.Errorf("got %v, want %q", err, c.want)
			}
		}
	}
}

func TestDenialsOfASignature(t *testing.T) {
	for _, c := range []struct{ code, expiry, want string }{
		{"AuthorizationPermissionMismatch", "2999-01-02", "missing permission to ACTION"},
		{"AuthenticationFailed", "2020-01-02T03:04:05Z", "expired on 2020-01-02 03:04:05 UTC"},
		{"AuthenticationFailed", "2020-01-02T03:04Z", "expired on 2020-01-02 03:04:00 UTC"},
		{"AuthorizationFailure", "2020-01-02", "expired on 2020-01-02"},
		{"AuthorizationFailure", "2999-01-02", "firewall"},
		{"AccountIsDisabled", "", "storage account settings"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Ms-Error-Code", c.code)
			w.WriteHeader(http.StatusForbidden)
		}))
		t.Cleanup(server.Close)
		s := scene{b: open(t, account.Settings{Secret: server.URL + "/account?sig=x&se=" + c.expiry}), root: "az://box/"}
		for action, err := range map[string]error{
			"read":   errorOf(s.b.Stat(t.Context(), s.at("f"))),
			"write":  s.put(t, "f", "x", optionsFor("x")),
			"list":   errorOf(s.b.ListBuckets(t.Context(), s.at(""))),
			"delete": s.b.RemoveVersion(t.Context(), s.at("f"), "1"),
		} {
			want := strings.ReplaceAll(c.want, "ACTION", action)
			if got := backend.AsError(err).Message; !strings.Contains(got, want) || !errcode.HasAdvice(got) {
				t.Errorf("got %q, want %q and advice", got, want)
			}
		}
	}
}

func TestWritingNeedsNoOtherPermission(t *testing.T) {
	fake, s := newScene(t)
	s.b = open(t, account.Settings{Secret: fake.Endpoint + "/box?sp=w&sig=x"})
	must(t, s.put(t, "small", "x", optionsFor("x")))
	up, parts := s.stage(t, "large", "token", "ab")
	must(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("ab"))))
}

func TestLostResponseIsNoFailure(t *testing.T) {
	fake, _ := newScene(t)
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && !r.URL.Query().Has("blockid") {
			fake.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		fake.ServeHTTP(w, r)
	})
	must(t, s.put(t, "small", "x", optionsFor("x")))
	up, parts := s.stage(t, "large", "token", "ab")
	must(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("ab"))))
}

func TestDamagedContentIsSentAgain(t *testing.T) {
	fake, _ := newScene(t)
	var writes atomic.Int32
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 2 && writes.Add(1)%2 == 1 {
			r.Body = io.NopCloser(strings.NewReader("xx"))
		}
		fake.ServeHTTP(w, r)
	})
	must(t, s.put(t, "small", "ab", optionsFor("ab")))
	up, parts := s.stage(t, "large", "token", "ab")
	must(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("ab"))))
	for _, name := range []string{"box/small", "box/large"} {
		if got, _ := fake.Get(name); string(got.Data) != "ab" {
			t.Errorf("%s has %q", name, got.Data)
		}
	}
}

func TestSmallFileTakesOneRequestEachWay(t *testing.T) {
	fake, _ := newScene(t)
	var requests atomic.Int32
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		fake.ServeHTTP(w, r)
	})
	must(t, s.put(t, "f", "x", optionsFor("x")))
	resp, err := s.b.Open(t.Context(), s.at("f").Request())
	must(t, err)
	resp.Body.Close()
	if n := requests.Load(); n != 2 {
		t.Errorf("%d requests", n)
	}
}

// An empty listing would let a sync delete everything.
func TestOtherDocumentIsNoListing(t *testing.T) {
	for _, body := range []string{"", "<html><p>Log in</p></html>", "<EnumerationResults><NextMarker>same</NextMarker></EnumerationResults>"} {
		s := behind(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) })
		if got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{})); !slices.Equal(got, []string{"!" + string(errcode.StoreInvalid)}) {
			t.Errorf("%q is listed as %q", body, got)
		}
	}
}

// Package walk repairs only disorder among the first 2,000 keys.
func TestLongListingsAreInByteOrder(t *testing.T) {
	speedtest.Slow(t)
	for _, isHierarchical := range []bool{false, true} {
		fake, s := newScene(t)
		fake.Hierarchical = isHierarchical
		fake.PageSize = 2002
		for i := range 2000 {
			fake.Put(fmt.Sprint("box/", i), azuretest.Blob{})
		}
		fake.Put("box/a", azuretest.Blob{Header: http.Header{"X-Ms-Meta-Hdi_isfolder": {"true"}}})
		fake.Put("box/a/b", azuretest.Blob{})
		fake.Put("box/a.b", azuretest.Blob{})
		got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{Recursive: true, Folders: true}))[2000:]
		if !slices.Equal(got, []string{"a.b", "a/", "a/b"}) {
			t.Errorf("hierarchical %v: got %q", isHierarchical, got)
		}
	}
}

func TestResumedListingHasEachFolderOnce(t *testing.T) {
	fake, s := newScene(t)
	for i := range 2000 {
		fake.Put(fmt.Sprint("box/", i), azuretest.Blob{})
	}
	for _, name := range []string{"box/a", "box/a-b"} {
		fake.Put(name, azuretest.Blob{Header: http.Header{"X-Ms-Meta-Hdi_isfolder": {"true"}}})
	}
	got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{Recursive: true, Folders: true, After: "a-b.c"}))
	if !slices.Equal(got, []string{"a-b/", "a/"}) {
		t.Errorf("got %q", got)
	}
}

func TestDenialsThatMayPass(t *testing.T) {
	for _, c := range []struct {
		code string
		skew time.Duration
		// first is the reason before any request has succeeded, and later the reason afterward.
		first, later errcode.Reason
	}{
		{"AuthorizationFailure", 0, errcode.MaybeLapsed, errcode.Lapsed},
		{"AuthorizationSourceIPMismatch", 0, errcode.MaybeLapsed, errcode.Lapsed},
		{"AuthenticationFailed", 16 * time.Minute, errcode.WrongClock, errcode.WrongClock},
		{"AuthenticationFailed", -16 * time.Minute, errcode.WrongClock, errcode.WrongClock},
		{"AuthenticationFailed", 0, "", ""},
		{"AuthenticationFailed", 5 * time.Minute, "", ""},
		{"AuthorizationPermissionMismatch", 0, "", ""},
		{"AuthorizationPermissionMismatch", time.Hour, "", ""},
		{"AuthorizationResourceTypeMismatch", 0, "", ""},
		{"KeyBasedAuthenticationNotPermitted", 0, "", ""},
		{"AccountIsDisabled", 0, "", ""},
	} {
		fake := &azuretest.Fake{}
		fake.CreateContainers("box")
		fake.Put("box/allowed", azuretest.Blob{})
		s := behind(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/allowed") {
				fake.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Date", time.Now().Add(c.skew).UTC().Format(http.TimeFormat))
			w.Header().Set("X-Ms-Error-Code", c.code)
			w.WriteHeader(http.StatusForbidden)
		})
		for _, want := range []errcode.Reason{c.first, c.later} {
			if e := backend.AsError(errorOf(s.b.Stat(t.Context(), s.at("f")))); e.Code != errcode.StoreDenied || e.Reason != want {
				t.Errorf("%s with a skew of %s: got %v with reason %q, want %q", c.code, c.skew, e, e.Reason, want)
			}
			if _, err := s.b.Stat(t.Context(), s.at("allowed")); err != nil {
				t.Fatal(err)
			}
		}
	}
}
