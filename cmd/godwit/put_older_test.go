package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"godwit/cmd/godwit/apitest"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// TestRepeatedUploadThroughOlderServer uses a server that lacks FindResult.
func TestRepeatedUploadThroughOlderServer(t *testing.T) {
	speedtest.Slow(t)
	r := repetition{route: route{command: "put", backend: "folder", size: 100, destination: "sftp", byService: true}, form: "one"}
	p := newRouteWorld(t).trip(t, &fault{sameSecond: true}, r.route)
	target, err := url.Parse(p.server)
	p.must(err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/FindResult") {
			_ = connect.NewErrorWriter().Write(w, r, apitest.Refusal(connect.CodeUnimplemented, "server.incompatible"))
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer older.Close()
	p.server = older.URL
	expect := func(what string, want outcome, skipped bool) {
		t.Helper()
		if got, output := p.send(r); got != want || strings.Contains(output, "already complete") != skipped {
			t.Fatalf("%s: got %+v, want %+v\n%s", what, got, want, output)
		}
	}
	p.modified = time.Now().Add(-time.Hour)
	p.put(p.old(), p.modified)
	expect("at first", outcome{"", "old"}, false)
	expect("unchanged", outcome{"", "old"}, true)
	p.removeCopy()
	expect("copy removed", outcome{"", "old"}, false)
	p.replace()
	expect("source replaced", outcome{errcode.DestExists, "old"}, false)
	p.removeCopy()
	p.put(p.old(), p.modified)
	expect("source edited after the failure", outcome{"", "old"}, false)
}
