package client

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"godwit/internal/speedtest"
)

// contentServer serves ranges of the content, and aborts each response after some bytes.
type contentServer struct {
	body     atomic.Pointer[[]byte]
	requests atomic.Int32
	// most is the maximum number of bytes in a response; 0 means no limit.
	most int
}

func (s *contentServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.Add(1)
	body := *s.body.Load()
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, len(body)))
	w.Header().Set("Content-Type", "application/octet-stream")
	if s.most > 0 && r.Method == http.MethodGet {
		w = &shortAnswer{w, s.most}
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

type shortAnswer struct {
	http.ResponseWriter
	left int
}

func (a *shortAnswer) Write(p []byte) (int, error) {
	n, _ := a.ResponseWriter.Write(p[:min(len(p), a.left)])
	a.left -= n
	if a.left == 0 {
		_ = http.NewResponseController(a.ResponseWriter).Flush()
		panic(http.ErrAbortHandler)
	}
	return n, nil
}

func openTestContent(t *testing.T, s *contentServer, body []byte) *Content {
	t.Helper()
	s.body.Store(&body)
	dead := httptest.NewServer(nil)
	dead.Close()
	live := httptest.NewServer(s)
	t.Cleanup(live.Close)
	c, err := New(Config{Servers: []string{dead.URL, live.URL}, MinBackoff: time.Microsecond, MaxBackoff: time.Microsecond})
	if err != nil {
		t.Fatal(err)
	}
	content, err := c.Content(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { content.Close() })
	return content
}

func randomBytes(n int) []byte {
	body := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(body) // never fails
	return body
}

// TestContentReads runs the standard library's reader tests while connections break and the first
// server is down.
func TestContentReads(t *testing.T) {
	speedtest.Slow(t)
	body := randomBytes(2000)
	content := openTestContent(t, &contentServer{most: 1200}, body)
	if content.Size() != int64(len(body)) {
		t.Fatalf("size %d", content.Size())
	}
	if err := iotest.TestReader(content, body); err != nil {
		t.Fatal(err)
	}
}

// TestContentOfArchive lists an archive, whose directory is at its end, and reads one
// file of it.
func TestContentOfArchive(t *testing.T) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for i := range 10 {
		f, err := w.Create(fmt.Sprint("file ", i))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := fmt.Fprint(f, "content of ", i); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	content := openTestContent(t, &contentServer{}, archive.Bytes())
	z, err := zip.NewReader(content, content.Size())
	if err != nil || len(z.File) != 10 {
		t.Fatalf("zip.NewReader over the content: %v, want no error and 10 files", err)
	}
	f, err := z.Open("file 7")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(f); err != nil || string(got) != "content of 7" {
		t.Errorf(`"file 7" of the archive reads %q, %v; want "content of 7", nil`, got, err)
	}
}

// TestContentChanges continues to read after the content was replaced.
func TestContentChanges(t *testing.T) {
	s := &contentServer{most: 10}
	content := openTestContent(t, s, randomBytes(100))
	if _, err := io.ReadFull(content, make([]byte, 5)); err != nil {
		t.Fatal(err)
	}
	other := randomBytes(101)
	s.body.Store(&other)
	if n, err := io.Copy(io.Discard, content); CodeOf(err) != codeSourceChanged || n > 5 {
		t.Errorf("%d bytes came, then %v", n, err)
	}
	if _, err := content.ReadAt(make([]byte, 5), 50); CodeOf(err) != codeSourceChanged {
		t.Error(err)
	}
}

func TestContentIsRefused(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusConflict)
		fmt.Fprint(w, `{"code":"failed_precondition","details":[{"type":"godwit.v1.Error","debug":{"code":"result.not_ready","message":"it has failed"}}]}`)
	}))
	defer server.Close()
	c, err := New(Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Content(t.Context(), "a"); CodeOf(err) != "result.not_ready" {
		t.Error(err)
	}
}

// The server reports a pause to the first requests for the size, and again to the first for bytes. The
// pause may also end between the request for the size and the request for the reason.
func TestContentWaitsDuringAPause(t *testing.T) {
	for _, refusals := range []int32{3, 4} {
		body := randomBytes(100)
		s := &contentServer{}
		s.body.Store(&body)
		var left atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if left.Add(-1) < 0 {
				s.ServeHTTP(w, r)
				return
			}
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"details":[{"debug":{"code":"transfer.paused"}}]}`)
		}))
		defer server.Close()
		c, err := New(Config{Servers: []string{server.URL}, MinBackoff: time.Microsecond, MaxBackoff: time.Microsecond})
		if err != nil {
			t.Fatal(err)
		}
		left.Store(refusals)
		content, err := c.Content(t.Context(), "a")
		if err != nil {
			t.Fatalf("Content after %d refusals: %v", refusals, err)
		}
		left.Store(refusals)
		c.cfg.ReconnectFor = time.Nanosecond // a pause is no outage
		if got, err := io.ReadAll(content); err != nil || !bytes.Equal(got, body) {
			t.Errorf("after %d refusals: read %d bytes and the error %v, want the content", refusals, len(got), err)
		}
	}
}
