//go:build unix

package godwit

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/embedded"
	"godwit/internal/speedtest"
)

const content = "the content of every file"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is the folder of an application, and a web server. The server responds to /status/N with that status, and to
// a PUT or POST with its body. Until release is called, /held waits and /flaky is missing.
type world struct {
	*testing.T
	ctx      context.Context
	dir, url string
	release  func()
	// held counts the requests for /held.
	held atomic.Int32
}

func newWorld(t *testing.T) *world {
	speedtest.Slow(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	released, release := context.WithCancel(ctx)
	w := &world{T: t, ctx: ctx, dir: speedtest.MemoryDir(t), release: release}
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		status, isStatus := strings.CutPrefix(r.URL.Path, "/status/")
		switch {
		case isStatus:
			rw.WriteHeader(must(strconv.Atoi(status)))
			return
		case r.Method == http.MethodPut, r.Method == http.MethodPost:
			body, _ := io.ReadAll(r.Body)
			rw.Write(append([]byte(r.Method+" "+r.Header.Get("X-Test")+" "), body...))
			return
		case r.URL.Path == "/flaky" && released.Err() == nil:
			http.NotFound(rw, r)
			return
		case r.URL.Path == "/held":
			w.held.Add(1)
			select {
			case <-released.Done():
			case <-r.Context().Done():
			}
		}
		http.ServeContent(rw, r, "", time.Unix(1e9, 0), strings.NewReader(content))
	}))
	t.Cleanup(server.Close)
	w.url = server.URL
	return w
}

func (w *world) open() *Manager {
	engine := must(embedded.Open(w.ctx, w.dir+"/state", nil))
	w.Cleanup(func() { engine.Close() })
	return New(engine.Client)
}

// get is the request for a download from a path of the server to a file.
func (w *world) get(path, name string) Request {
	return Request{URL: w.url + path, Path: w.dir + "/" + name}
}

// run starts a transfer and waits for its end.
func (w *world) run(m *Manager, r Request) (*Transfer, error) {
	t, err := m.Start(w.ctx, r)
	if err != nil {
		return nil, err
	}
	return t.Wait(w.ctx)
}

// unacknowledged returns the IDs that Transfers yields.
func (w *world) unacknowledged(m *Manager) string {
	var ids []string
	for t, err := range m.Transfers(w.ctx) {
		ids = append(ids, must(t, err).ID)
	}
	return strings.Join(ids, " ")
}
