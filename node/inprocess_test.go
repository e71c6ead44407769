package node

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// TestInProcess checks that short calls go directly to the handler, and all other calls through the
// socket.
func TestInProcess(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Type", "text/plain")
		w.WriteHeader(http.StatusTeapot)
		_, _ = io.WriteString(w, r.Host+r.RequestURI+string(body))
	})
	ended := make(chan struct{})
	c := &http.Client{Transport: &inProcess{Transport: SocketTransport(func(context.Context) (net.Conn, error) { return nil, net.ErrClosed }), handler: handler, ended: ended}}
	call := func(contentType string) (*http.Response, error) {
		return c.Post("http://localhost/a?b", contentType, strings.NewReader("!"))
	}
	resp, err := call(unary)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close()
	if string(body) != "localhost/a?b!" || resp.StatusCode != http.StatusTeapot || resp.Header.Get("Content-Type") != "text/plain" || err != nil {
		t.Errorf(`POST in the process = %d %v %q, %v; want 418, text/plain and "localhost/a?b!", nil`,
			resp.StatusCode, resp.Header, body, err)
	}
	if resp, err := call("application/connect+proto"); err == nil {
		_ = resp.Body.Close()
		t.Error("a stream took another way than the socket")
	}
	close(ended)
	if resp, err := call(unary); err == nil {
		_ = resp.Body.Close()
		t.Error("a node that has ended answers")
	}
}
