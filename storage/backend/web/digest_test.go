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
		t.Errorf("%+v, %+v", r, f)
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
