//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// echoRequest responds with a description of the request. Like a real server, it compresses that if it may, and
// sends nothing to a client that has a copy.
func echoRequest(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	echo := fmt.Sprintf("%s %s|%s|%s|%s", r.Method, r.RequestURI, r.Header.Get("Cookie"), r.Header.Get("Content-Type"), body)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "br") {
		w.Header().Set("Content-Encoding", "br")
		echo = "compressed"
	}
	w.Header().Set("ETag", `"1"`)
	http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(echo))
}

// The arguments are what the shell makes of the commands that Chromium and Firefox write.
func TestCopyAsCurl(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	server := httptest.NewServer(http.HandlerFunc(echoRequest))
	defer server.Close()
	secure := httptest.NewTLSServer(http.HandlerFunc(echoRequest))
	defer secure.Close()
	url := server.URL + "/a.csv"
	chromium := []string{
		"-H", "accept: text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8",
		"-H", "priority: u=0, i", "-H", `sec-ch-ua: "Chromium";v="140", "Not=A?Brand";v="24"`, "-H", "upgrade-insecure-requests: 1",
	}
	firefox := []string{
		"-H", "Accept: text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8", "-H", "Accept-Encoding: gzip, deflate, br, zstd",
		"-H", "Connection: keep-alive", "-H", "Priority: u=0, i", "-H", "TE: trailers",
	}
	const (
		plain     = "GET /a.csv|||"
		form      = "application/x-www-form-urlencoded"
		multipart = "multipart/form-data; boundary=----b"
		parts     = "------b\r\nContent-Disposition: form-data; name=\"id\"\r\n\r\n7\r\n------b--\r\n"
		date      = "Sun, 09 Sep 2001 01:46:40 GMT"
	)
	for i, c := range []struct {
		browser, args []string
		// code is the exit code. want is the file, or a part of the refusal.
		code int
		want string
	}{
		{chromium, []string{url}, 0, plain},
		{chromium, []string{"--url", url, "-b", "sid=sesame; b=2"}, 0, "GET /a.csv|sid=sesame; b=2||"},
		{chromium, []string{url, "--cookie", "a=1", "-b", "b=2"}, 0, "GET /a.csv|a=1; b=2||"},
		{chromium, []string{url, "-H", "authority: h", "-H", "cookie: a=1", "--compressed"}, 0, "GET /a.csv|a=1||"},
		{chromium, []string{"--url", url + `?a\[0\]=\{1\}`}, 0, "GET /a.csv?a[0]={1}|||"},
		{chromium, []string{server.URL + `/\[x\]/a.csv`}, 0, "GET /[x]/a.csv|||"},
		{chromium, []string{url, "-H", "x-empty;"}, 0, plain},
		{chromium, []string{url, "-H", "range: bytes=0-", "-H", `if-range: "0"`}, 0, plain},
		{chromium, []string{url, "-H", `if-none-match: "1"`, "-H", "if-modified-since: " + date}, 0, plain},
		{chromium, []string{url, "-H", "content-type: application/json", "--data-raw", `{"a":1}`}, 0, `POST /a.csv||application/json|{"a":1}`},
		{chromium, []string{url, "-H", "content-type: " + multipart, "--data-raw", parts}, 0, "POST /a.csv||" + multipart + "|" + parts},
		{chromium, []string{url, "-X", "PUT", "--data-raw", "@a=1"}, 0, "PUT /a.csv||" + form + "|@a=1"},
		{chromium, []string{url, "-X", "POST", "-H", "content-length: 0"}, 0, "POST /a.csv|||"},
		{chromium, []string{secure.URL + "/a.csv", "--insecure"}, 0, plain},
		{firefox, []string{url, "-H", "Cookie: a=1"}, 0, "GET /a.csv|a=1||"},
		{firefox, []string{url, "--compressed", "-H", `If-None-Match: "1"`}, 0, plain},
		{firefox, []string{server.URL + "/*/a.csv", "--globoff"}, 0, "GET /*/a.csv|||"},
		{firefox, []string{url + "?a[]=1", "--globoff", "-H", "X-Empty: "}, 0, "GET /a.csv?a[]=1|||"},
		{firefox, []string{url, "-X", "POST", "-H", "Content-Type: " + form, "--data-raw", "a=1&b=2"}, 0, "POST /a.csv||" + form + "|a=1&b=2"},
		{firefox, []string{url, "-X", "POST", "-H", "Content-Type: " + multipart, "--data-binary", parts}, 0, "POST /a.csv||" + multipart + "|" + parts},

		{firefox, []string{url, "-I"}, 2, "printing headers is not supported"},
		{firefox, []string{url, "-H", "Range: bytes=100-"}, 2, "omit the header"},
		{firefox, []string{url, "-H", "Proxy-Authorization: Basic sesame"}, 2, "--proxy"},
		{nil, []string{url, "-X", "PUT", "-H", "If-None-Match: *"}, 2, "cannot be overridden"},
		{nil, []string{url, "-b", "sesame"}, 2, "--load-cookies FILE"},
		{nil, []string{"-b", url + "?token=sesame", url}, 2, "--detach"},
		{nil, []string{url, "--data-binary", "@file"}, 2, "--body FILE"},
		{nil, []string{url, "--data-raw", "a", "--body", "file"}, 2, "only one of --body"},
	} {
		folder := fmt.Sprint(i)
		out := w.exits(t, c.code, slices.Concat([]string{"get", "-P", folder}, c.args, c.browser)...)
		saved, _ := os.ReadFile(folder + "/a.csv")
		switch {
		case strings.Contains(out, "sesame"), strings.Contains(out, "warning"):
			t.Errorf("%q prints %s", c.args, out)
		case c.code == 0 && string(saved) != c.want:
			t.Errorf("%q saves %q, want %q", c.args, saved, c.want)
		case c.code != 0 && !strings.Contains(out, c.want):
			t.Errorf("%q is refused with %q, want %q", c.args, out, c.want)
		}
	}

	w.exits(t, 0, "get", url, "--data-raw", "report=1")
	w.exits(t, 5, "get", url, "--data-raw", "report=1")
	w.exits(t, 0, "get", url, "--data-raw", "report=1", "--if-exists", "overwrite")
	w.exits(t, 5, "get", url, "--data-raw", "report=2")

	t.Setenv("GODWIT_INSECURE", "true") // a setting of serve
	if out := w.exits(t, 1, "get", secure.URL+"/b.csv", "--retries", "0"); !strings.Contains(out, "certificate") {
		t.Errorf("an unknown certificate gives %s", out)
	}
}
