package client

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

type cannedClient struct {
	status     int
	kind, body string
	err        error
}

func (c cannedClient) Do(*http.Request) (*http.Response, error) {
	if c.err != nil {
		return nil, c.err
	}
	return &http.Response{StatusCode: c.status, Header: http.Header{"Content-Type": {c.kind}}, Body: io.NopCloser(strings.NewReader(c.body))}, nil
}

func TestHeaderLimit(t *testing.T) {
	for name, c := range map[string]struct {
		proxy    cannedClient
		tooLarge bool
	}{
		"nginx":              {cannedClient{status: 400, kind: "text/html", body: "400 Request Header Or Cookie Too Large"}, true},
		"Apache":             {cannedClient{status: 400, kind: "text/html; charset=iso-8859-1", body: "header field exceeds server limit"}, true},
		"status 431":         {cannedClient{status: 431, kind: "text/plain"}, true},
		"nginx with HTTP/2":  {cannedClient{err: errors.New("http2: server sent GOAWAY and closed the connection; ErrCode=ENHANCE_YOUR_CALM")}, true},
		"TLS port":           {cannedClient{status: 400, kind: "text/html", body: "The plain HTTP request was sent to HTTPS port"}, false},
		"invalid request":    {cannedClient{status: 400, kind: "application/json", body: "{}"}, false},
		"node is down":       {cannedClient{status: 502, kind: "text/html"}, false},
		"connection refused": {cannedClient{err: errors.New("connection refused")}, false},
	} {
		for size, want := range map[int]bool{100: false, 9000: c.tooLarge} {
			req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil)
			req.Header.Set("Authorization", strings.Repeat("x", size))
			res, err := headerLimit{c.proxy}.Do(req)
			if err == nil {
				_ = res.Body.Close()
			}
			if got := err != nil && translate(t.Context(), "", "", err).Code == codeTooLarge; got != want {
				t.Errorf("%s with a token of %d bytes: error %v, want too large: %t", name, size, err, want)
			}
		}
	}
}
