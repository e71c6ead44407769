package httpupload

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend/web/resumabletest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// proxied starts a proxy that terminates TLS and adds the path prefix folder, in front of a server
// that knows itself by a different name.
func proxied(t *testing.T, s *resumabletest.Server, name, folder string) *httptest.Server {
	t.Helper()
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Scheme = "http"
		r.URL.Host = s.Addr()
		r.URL.Path = strings.TrimPrefix(r.URL.Path, folder)
		r.RequestURI = ""
		answer, err := http.DefaultTransport.RoundTrip(r)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer answer.Body.Close()
		maps.Copy(w.Header(), answer.Header)
		if at := answer.Header.Get("Location"); at != "" {
			w.Header().Set("Location", name+at)
		}
		w.WriteHeader(answer.StatusCode)
	}))
	t.Cleanup(proxy.Close)
	return proxy
}

// An upload continues at the origin that the user named, whatever name the server reports for
// itself.
func TestUploadsBehindProxies(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		for _, tc := range []struct{ name, folder string }{
			{"http://tus.example", ""}, {"http://localhost:1080", ""}, {"http://10.0.0.1", "/api"},
		} {
			s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{NoInterim: true}})
			proxy := proxied(t, s, tc.name, tc.folder)
			u := newSender(t, p.protocol, s, 3<<20)
			u.d.URL = proxy.URL + tc.folder + resumabletest.Path
			u.c = newClient(t, nil, func(c *network.Config) {
				c.RootCAs = proxy.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
			})
			u.mustRun(t, s, 1)
		}
	})
}

// Another server gets content and headers only if the user allows it.
func TestUploadsToAllowedHosts(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Location", "http://"+s.Addr()+r.URL.Path)
			w.WriteHeader(http.StatusTemporaryRedirect)
		}))
		defer front.Close()
		u := newSender(t, p.protocol, s, 1000)
		u.d.URL = front.URL + resumabletest.Path
		if _, f := u.once(t.Context()); p.protocol == outgoing.ProtocolTus &&
			(failureCode(f) != errcode.RedirectBody || !strings.Contains(f.Err.Message, "--allow-upload-host http://"+s.Addr())) {
			t.Errorf("the upload that is redirected to another host fails with %+v, "+
				"want the code %s and the hint --allow-upload-host http://%s", f, errcode.RedirectBody, s.Addr())
		}
		if n := len(s.Requests()); n > 0 {
			t.Errorf("%d requests without leave", n)
		}
		u.d.Session = outgoing.Session{Protocol: p.protocol}
		u.d.Outgoing.AllowedHosts = []string{"http://" + s.Addr()}
		u.d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer x"}}
		u.mustRun(t, s, 1)
		for _, r := range s.Requests() {
			if r.Header.Get("Authorization") == "" {
				t.Errorf("%s has no headers of the user", r.Method)
			}
		}
	})
}

func TestPasswordThatAnAllowedHostRefusesIsSentOnce(t *testing.T) {
	var logins atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		logins.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer other.Close()
	front := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer front.Close()
	u := newSender(t, outgoing.ProtocolTus, resumabletest.NewTus(t, resumabletest.Options{}), 1000)
	u.d.URL = front.URL + resumabletest.Path
	u.d.Outgoing.AllowedHosts = []string{other.URL}
	u.d.Headers = []place.Header{place.LoginHeader("bob:sesame")}
	var first int32
	for range 3 {
		if _, f := u.once(t.Context()); f == nil || !strings.Contains(f.Err.Message, "Unauthorized at "+other.URL) {
			t.Fatalf("got %+v, want a refusal that names %s", f, other.URL)
		}
		first = cmp.Or(first, logins.Load())
	}
	if logins.Load() != first {
		t.Errorf("the password was sent %d times, want only the %d of the first upload", logins.Load(), first)
	}
}
