package apigate

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The original request must keep its body, from which the HTTP server sees that the request was not
// read to its end. Only then does the server wait for the client to read the error.
func TestServeStreamLeavesTheServersRequest(t *testing.T) {
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader("content"))
	body := r.Body
	seen := ""
	serveStream(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		seen = string(b)
	}), httptest.NewRecorder(), r)
	if r.Body != body {
		t.Error("the server's request has another body")
	}
	if seen != "content" {
		t.Errorf("the handler read %q", seen)
	}
}
