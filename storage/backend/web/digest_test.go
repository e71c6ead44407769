package web

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/httpupload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// counted serves a handler and counts its requests.
func counted(t *testing.T, h http.Handler) (*httptest.Server, *atomic.Int32) {
	t.Helper()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		h.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server, &requests
}

var echo = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, _ = io.WriteString(w, "got "+string(body))
})

func TestDigestLogin(t *testing.T) {
	server, requests := counted(t, webtest.DigestLogin("bob", "a:b", false, echo))
	c := newClient(t, nil)
	req := first(server.URL + "/a%20b?q=1")
	req.Method = http.MethodPost
	req.Body = []byte("body")
	req.Headers = []place.Header{place.LoginHeader("bob:a:b")}
	for _, want := range []int32{2, 3} {
		if _, data, err := fetch(t, c, req); err != nil || string(data) != "got body" || requests.Load() != want {
			t.Errorf("%q, %v after %d requests", data, err, requests.Load())
		}
	}
	req.Headers = []place.Header{place.LoginHeader("eve:wrong")}
	if _, _, err := fetch(t, c, req); err == nil || requests.Load() != 5 {
		t.Errorf("wrong password: %v after %d requests", err, requests.Load())
	}
}

func TestDigestLoginOfAnUpload(t *testing.T) {
	server, _ := counted(t, webtest.DigestLogin("bob", "pw", false, echo))
	u := &upload.Upload{URL: server.URL + "/f", Headers: []place.Header{place.LoginHeader("bob:pw")}}
	m := httpupload.Message{Method: http.MethodPost, URL: u.URL, Once: true, Body: inline("body"), Size: 4}
	if r, f := httpupload.NewSender(newClient(t, nil).routes).Deliver(t.Context(), u, m); f != nil || string(r.Body) != "got body" {
		t.Errorf(`Deliver with a Digest login = %+v, %+v; want the body "got body" and no failure`, r, f)
	}
}

func TestDigestOnlyNeverSendsThePassword(t *testing.T) {
	server, _ := counted(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, _, ok := r.BasicAuth(); ok {
			t.Errorf("%s %s has the password", r.Method, r.URL)
		}
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/digest", http.StatusTemporaryRedirect)
		case "/digest":
			webtest.DigestLogin("bob", "pw", false, echo).ServeHTTP(w, r)
		default:
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	login := []place.Header{place.LoginHeader("bob:pw")}
	digestOnly := place.Network{DigestOnly: true}
	// The second request of each list begins with the nonce of the first.
	for _, paths := range [][]string{{"/basic"}, {"/moved", "/basic"}} {
		reader := newClient(t, nil)
		sender := httpupload.NewSender(newClient(t, nil).routes)
		for _, path := range paths {
			req := first(server.URL + path)
			req.Headers = login
			req.Network = digestOnly
			_, _, err := fetch(t, reader, req)

			u := &upload.Upload{URL: req.URL, Headers: login, Network: digestOnly}
			m := httpupload.Message{Method: http.MethodPut, URL: u.URL, Body: inline("body"), Size: 4}
			r, f := sender.Deliver(t.Context(), u, m)

			if path != "/basic" {
				if err != nil || f != nil || string(r.Body) != "got body" {
					t.Errorf("%s: fetch returns the error %v, and Deliver = %+v, %+v; "+
						`want both to succeed, Deliver with the body "got body"`, path, err, r, f)
				}
				continue
			}
			if err == nil || !strings.Contains(err.Error(), "omit --digest") {
				t.Errorf(`fetch of %s: error %v, want one that says "omit --digest"`, path, err)
			}
			if f == nil || f.Unknown || f.Err.Status != http.StatusUnauthorized {
				t.Errorf("upload to %s: %+v", path, f)
			}
		}
	}
}

func TestDigestLoginAtAProxy(t *testing.T) {
	proxy, _ := counted(t, webtest.DigestLogin("gate", "pw", true, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodConnect {
			w.WriteHeader(http.StatusTeapot)
			return
		}
		webtest.DigestLogin("bob", "pw", false, echo).ServeHTTP(w, r)
	})))
	for _, tc := range []struct{ url, login, want string }{
		{"http://127.0.0.1:1/f", "gate:pw", "got"},
		{"https://127.0.0.1:1/f", "gate:pw", "418"},
		{"http://127.0.0.1:1/f", "gate:wrong", string(errcode.ProxyAuth)},
		{"https://127.0.0.1:1/f", "gate:wrong", string(errcode.ProxyAuth)},
	} {
		req := first(tc.url)
		req.Headers = []place.Header{place.LoginHeader("bob:pw")}
		req.Network.Proxy = tc.login + "@" + proxy.Listener.Addr().String()
		_, got, err := fetch(t, newClient(t, nil), req)
		if err != nil {
			got = []byte(string(code(err)) + err.Error())
		}
		if !strings.Contains(string(got), tc.want) {
			t.Errorf("%s as %s: %s", tc.url, tc.login, got)
		}
	}
}
