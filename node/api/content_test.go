package api

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/node/api/auth"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// contentAPI serves a thousand bytes as the content of t1.
func contentAPI(t *testing.T) *testAPI {
	t.Helper()
	a := startAPI(t, nil)
	a.engine.result = bytes.Repeat([]byte("0123456789"), 100)
	a.engine.content = actors.Content{Tag: "1-ab", Size: 1000, Name: "größe\r\n.html", Type: "text/html; charset=utf-8"}
	return a
}

// get requests content; headers are alternating names and values.
func (a *testAPI) get(t *testing.T, client *http.Client, method, path string, headers ...string) (*http.Response, []byte, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, a.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	return resp, body, err
}

func TestContentRanges(t *testing.T) {
	a := contentAPI(t)
	for name, tc := range map[string]struct {
		header []string
		status int
		body   string
		length string
	}{
		"all":             {nil, 200, strings.Repeat("0123456789", 100), "1000"},
		"range":           {[]string{"Range", "bytes=12-15"}, 206, "2345", "4"},
		"end":             {[]string{"Range", "bytes=-3"}, 206, "789", "3"},
		"open end":        {[]string{"Range", "bytes=995-"}, 206, "56789", "5"},
		"same tag":        {[]string{"Range", "bytes=12-15", "If-Range", `"1-ab"`}, 206, "2345", "4"},
		"other tag":       {[]string{"Range", "bytes=12-15", "If-Range", `"2-ab"`}, 200, strings.Repeat("0123456789", 100), "1000"},
		"other tag wants": {[]string{"Range", "bytes=12-15", "If-Match", `"2-ab"`}, 412, "", "0"},
		"known":           {[]string{"If-None-Match", `"1-ab"`}, 304, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			resp, body, err := a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content", tc.header...)
			if err != nil || resp.StatusCode != tc.status || string(body) != tc.body || resp.Header.Get("Content-Length") != tc.length {
				t.Fatalf("status %d, %v, %d bytes, want %d: %v", resp.StatusCode, resp.Header, len(body), tc.status, err)
			}
			if resp.Header.Get("ETag") != `"1-ab"` {
				t.Errorf("the tag is %s", resp.Header.Get("ETag"))
			}
			head, body, err := a.get(t, a.Client(), http.MethodHead, "/v1/transfers/t1/content", tc.header...)
			if err != nil || len(body) > 0 || head.StatusCode != tc.status || (head.StatusCode < 300 && head.Header.Get("Content-Length") != tc.length) {
				t.Errorf("HEAD: status %d, %v: %v", head.StatusCode, head.Header, err)
			}
		})
	}
	resp, body, err := a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content", "Range", "bytes=1-2,900-901")
	if err != nil || resp.StatusCode != 206 || !bytes.Contains(body, []byte("bytes 900-901/1000\r\n")) || !bytes.Contains(body, []byte("\r\n\r\n12\r\n")) {
		t.Errorf("two ranges: status %d, %q: %v", resp.StatusCode, body, err)
	}
}

// TestContentIsNobodysPage checks that hostile names and pages are served so that a browser
// executes nothing in them.
func TestContentIsNobodysPage(t *testing.T) {
	a := contentAPI(t)
	resp, _, err := a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"Content-Security-Policy": "sandbox", "X-Content-Type-Options": "nosniff", "Cross-Origin-Resource-Policy": "same-origin",
		"Cache-Control": "private, no-store", "Content-Type": "text/html; charset=utf-8",
		"Content-Disposition": "inline; filename*=utf-8''gr%C3%B6%C3%9Fe%0D%0A.html",
	} {
		if got := resp.Header.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestContentErrors(t *testing.T) {
	a := contentAPI(t)
	resp, body, _ := a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content", "Range", "bytes=1000-")
	wantFailure(t, resp.StatusCode, string(body), http.StatusRequestedRangeNotSatisfiable, errcode.Offset, "Range")
	if got := resp.Header.Get("Content-Range"); got != "bytes */1000" {
		t.Errorf("Content-Range is %q", got)
	}
	resp, body, _ = a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content?wait=1h")
	wantFailure(t, resp.StatusCode, string(body), http.StatusBadRequest, errcode.Duration, "wait")
	resp, body, _ = a.get(t, a.Client(), http.MethodGet, "/v1/transfers/-/content")
	wantFailure(t, resp.StatusCode, string(body), http.StatusBadRequest, errcode.ID, "id")

	// Content whose first byte cannot be read gives an error, not a partial response.
	a.engine.result = nil
	a.engine.breaks = errcode.Errorf(errcode.Paused, "it is paused")
	resp, body, _ = a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content")
	wantFailure(t, resp.StatusCode, string(body), http.StatusConflict, errcode.Paused, "")
	if resp.Header.Get("ETag") != "" || resp.Header.Get("Accept-Ranges") != "" {
		t.Errorf("the error has headers of the content: %v", resp.Header)
	}

	a.engine.err = errcode.Errorf(errcode.NoResult, "it has no result")
	resp, body, _ = a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content")
	wantFailure(t, resp.StatusCode, string(body), http.StatusConflict, errcode.NoResult, "")
}

func TestBrowserGetsContentErrorAsText(t *testing.T) {
	a := contentAPI(t)
	a.engine.err = errcode.Errorf(errcode.DestChanged, "file was replaced")
	resp, body, _ := a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content", "Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
	if resp.StatusCode != http.StatusConflict || string(body) != "dest.changed: file was replaced\n" || resp.Header.Get("Content-Disposition") != "" {
		t.Errorf("got status %d, %v, %q", resp.StatusCode, resp.Header, body)
	}
	// This is the default of Java's HttpURLConnection.
	resp, body, _ = a.get(t, a.Client(), http.MethodGet, "/v1/transfers/t1/content", "Accept", "text/html, image/gif, */*; q=0.2")
	wantFailure(t, resp.StatusCode, string(body), http.StatusConflict, errcode.DestChanged, "")
}

// TestContentBreaksOff checks that the connection is aborted if the content fails midway, so that
// no client mistakes a part for the whole.
func TestContentBreaksOff(t *testing.T) {
	old := &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, TLSNextProto: map[string]func(string, *tls.Conn) http.RoundTripper{},
	}}
	defer old.CloseIdleConnections()
	for _, size := range []int64{2000, content.UnknownSize} {
		a := contentAPI(t)
		a.engine.content.Size = size
		for name, client := range map[string]*http.Client{"HTTP/1.1": old, "HTTP/2.0": a.Client()} {
			a.engine.breaks = errcode.Errorf(errcode.SourceChanged, "it began again")
			resp, body, err := a.get(t, client, http.MethodGet, "/v1/transfers/t1/content")
			if err == nil || len(body) != 1000 || resp.Proto != name {
				t.Errorf("%s, %d bytes: %d came over %s, %v", name, size, len(body), resp.Proto, err)
			}
			a.engine.breaks = nil
			if _, body, err = a.get(t, client, http.MethodGet, "/v1/transfers/t1/content"); size < 0 && (err != nil || len(body) != 1000) {
				t.Errorf("%s: %d bytes of a stream, %v", name, len(body), err)
			}
		}
	}
}

// TestLinks reads content without a token, through a signed link.
func TestLinks(t *testing.T) {
	tokens, err := auth.NewFileTokens([]byte("a token of sixteen or more\n"))
	if err != nil {
		t.Fatal(err)
	}
	a := startAPI(t, func(c *Config) { c.Tokens = tokens })
	a.engine.result = []byte("0123456789")
	a.engine.content = actors.Content{Tag: "1-ab", Size: 10, Name: "f"}
	token := []string{"Authorization", "Bearer a token of sixteen or more"}
	for _, id := range []string{"t1", "t2"} {
		if status, body := a.post(t, "CreateTransfer", strings.Replace(goodTransfer, `"t1"`, `"`+id+`"`, 1), token...); status != http.StatusOK {
			t.Fatalf("CreateTransfer(%s) = %d %s, want 200", id, status, body)
		}
	}
	link := func(request string) string {
		status, body := a.post(t, "LinkContent", request, token...)
		var answer struct{ Path string }
		if err := json.Unmarshal([]byte(body), &answer); err != nil || status != http.StatusOK {
			t.Fatalf("LinkContent(%s) = %d %s, %v; want 200 and JSON", request, status, body, err)
		}
		return answer.Path
	}
	good := link(`{"id":"t1"}`)
	resp, body, err := a.get(t, a.Client(), http.MethodGet, good, "Range", "bytes=3-4")
	if err != nil || resp.StatusCode != http.StatusPartialContent || string(body) != "34" {
		t.Fatalf(`GET of bytes 3-4 by the link = %d %q, %v; want 206 "34", nil`, resp.StatusCode, body, err)
	}
	for name, tc := range map[string]struct {
		path   string
		status int
	}{
		"no signature": {"/v1/transfers/t1/content", http.StatusUnauthorized},
		"other one":    {strings.Replace(good, "t1", "t2", 1), http.StatusForbidden},
		"longer":       {strings.Replace(good, "expires=", "expires=9", 1), http.StatusForbidden},
		"unknown":      {strings.Replace(good, "t1", "t3", 1), http.StatusForbidden},
	} {
		if resp, body, _ := a.get(t, a.Client(), http.MethodGet, tc.path); resp.StatusCode != tc.status {
			t.Errorf("%s: GET = %d %s, want %d", name, resp.StatusCode, body, tc.status)
		}
	}
	if resp, body, _ := a.get(t, a.Client(), http.MethodPost, good); resp.StatusCode == http.StatusOK {
		t.Errorf("a link allows to POST: %s", body)
	}
	status, text := a.post(t, "LinkContent", `{"id":"t1","ttl":"700000s"}`, token...)
	wantFailure(t, status, text, http.StatusBadRequest, errcode.Duration, "ttl")
}

// TestLinksExpire uses a link after it has expired.
func TestLinksExpire(t *testing.T) {
	a := contentAPI(t)
	a.post(t, "CreateTransfer", goodTransfer)
	s := &service{pages: pageTokens{keys: keysOf("page key of a test")}}
	expires := strconv.FormatInt(time.Now().Add(-time.Second).Unix(), 10)
	path := "/v1/transfers/t1/content?expires=" + expires + "&signature=" + signature(s.pages.keys()[0], "link to content\nt1\n"+strconv.FormatInt(a.engine.snaps["t1"].State.Created.UnixNano(), 10), expires)
	resp, body, _ := a.get(t, a.Client(), http.MethodGet, path)
	wantFailure(t, resp.StatusCode, string(body), http.StatusForbidden, errcode.Auth, "")
}
