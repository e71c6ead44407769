package session

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
)

// fakeAttachment is an attachment whose node is an HTTP server.
type fakeAttachment struct {
	runningNode
	server *httptest.Server
	closed chan struct{}
	left   bool
	// failure is the error with which the node has ended.
	failure error
}

func newFakeAttachment(t *testing.T, name string) *fakeAttachment {
	t.Helper()
	s := &fakeAttachment{closed: make(chan struct{})}
	s.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s %s", name, r.URL.Path)
	}))
	t.Cleanup(s.server.Close)
	return s
}

func (s *fakeAttachment) HTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", s.server.Listener.Addr().String())
	}}}
}
func (s *fakeAttachment) Name() string                { return node.EmbeddedName }
func (s *fakeAttachment) Closed() <-chan struct{}     { return s.closed }
func (s *fakeAttachment) Close(context.Context) error { s.left = true; return s.failure }

func TestEmbeddedNodeStartsAgainAfterAStop(t *testing.T) {
	first := newFakeAttachment(t, "first")
	second := newFakeAttachment(t, "second")
	queue := []*fakeAttachment{first, second}
	m := &embeddedNode{start: func(context.Context) (runningNode, error) {
		if len(queue) == 0 {
			return nil, errors.New("nobody is left")
		}
		next := queue[0]
		queue = queue[1:]
		return next, nil
	}}
	ask := func() string {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node.AttachedURL+"/x", nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := m.Do(req)
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		var who, path string
		if _, err := fmt.Fscan(resp.Body, &who, &path); err != nil || path != "/x" {
			t.Errorf("asked for %q, %v", path, err)
		}
		return who
	}
	a := ask()
	b := ask()
	if a != "first" || b != "first" {
		t.Errorf("asked %s, then %s", a, b)
	}
	if err := m.stop(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	if got := ask(); got != "second" || !first.left {
		t.Errorf("after the first ended: %s", got)
	}
	if err := m.stop(t.Context(), true); err != nil || !second.left {
		t.Errorf("leave: %v", err)
	}
	if got := ask(); got != http.ErrServerClosed.Error() {
		t.Errorf("after leaving: %s", got)
	}
}

// A failed node in this process is not restarted, and the command returns the node's error.
func TestEmbeddedNodeEndsWithItsNode(t *testing.T) {
	only := newFakeAttachment(t, "only")
	started := 0
	m := &embeddedNode{start: func(context.Context) (runningNode, error) { started++; return only, nil }}
	if _, err := m.current(t.Context()); err != nil {
		t.Fatal(err)
	}
	only.failure = errors.New("the data folder was removed")
	close(only.closed)
	c, err := client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: m, RepeatFor: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err := c.Get(t.Context(), "a"); cli.Describe(err).GetMessage() != only.failure.Error() || started != 1 {
			t.Errorf("started %d times, got %v", started, err)
		}
	}
}
