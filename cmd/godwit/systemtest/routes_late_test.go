//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

// lateWriter is a server that holds back its first write, and executes it after some more requests.
type lateWriter struct {
	http.Handler
	// received is closed when the first write has arrived.
	received chan struct{}

	mu    sync.Mutex
	write *http.Request
	// delay is the number of requests that are served before the write.
	delay int
}

func (s *lateWriter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.hold(r) {
		<-r.Context().Done()
		return
	}
	s.Handler.ServeHTTP(w, r)
}

// hold reports whether r is the first write. It executes that write when it is due.
func (s *lateWriter) hold(r *http.Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.write != nil {
		if s.delay == 0 {
			s.Handler.ServeHTTP(httptest.NewRecorder(), s.write)
		}
		s.delay--
		return false
	}
	if r.Method != http.MethodPut && r.Method != http.MethodPost {
		return false
	}
	body, _ := io.ReadAll(r.Body) // the server rejects an incomplete body later
	s.write = r.Clone(context.WithoutCancel(r.Context()))
	s.write.Body = io.NopCloser(bytes.NewReader(body))
	close(s.received)
	return true
}

// A server may execute the write of a killed process after the next process has looked for its result. The transfer
// then has no record of which version it copied.
func TestRepeatAfterLateWrite(t *testing.T) {
	world := newRouteWorld(t)
	for _, tt := range []struct {
		source, destination string
		delay               int
	}{
		{"http", "s3", 1},
		{"http", "az", 1},
		{"http", "gs", 1},
		{"folder", "gs", 2}, // the write arrives before the next attempt begins its upload
	} {
		r := route{command: "cp", backend: tt.source, size: routeSizes[0], destination: tt.destination}
		t.Run(r.String(), func(t *testing.T) {
			world.trip(t, &fault{sameSecond: true}, r).repeatAfterLateWrite(tt.delay)
		})
	}
}

// foundResult matches the JSON of a transfer that found its object already uploaded. That increments the generation.
var foundResult = regexp.MustCompile(`"generation":\s*2\b`)

func (p *trip) repeatAfterLateWrite(delay int) {
	server := p.delayFirstWrite(delay)
	p.Cleanup(func() { killWorker(p.T, p.data) }) // before the server closes, which waits for its requests
	p.modified = time.Now().Add(-time.Hour)
	p.later.Store(true)
	p.put(p.old(), p.modified)

	if exit, output := p.process("cp", p.source+routeFile, p.target, "--detach"); exit != 0 {
		p.Fatalf("cp --detach: exit code %d\n%s", exit, output)
	}
	select {
	case <-server.received:
	case <-time.After(hangTime):
		p.Fatal("the server received no write")
	}
	killWorker(p.T, p.data)
	if exit, output := p.process("background"); exit != 0 {
		p.Fatalf("background: exit code %d\n%s", exit, output)
	}
	if _, list := p.godwit("transfer", "ls", "-o", "json"); !foundResult.MatchString(list) {
		p.Fatalf("the write was not late enough, or too late, for this test:\n%s", list)
	}

	again := repetition{route: p.route, form: "one"}
	if got, output := p.send(again); got != (outcome{"", "old"}) {
		p.Errorf("with the same source: %+v\n%s", got, output)
	}
	p.edit()
	if got, output := p.send(again); got != (outcome{errcode.DestExists, "old"}) {
		p.Errorf("with an edited source of the same size: %+v\n%s", got, output)
	}
}

// delayFirstWrite puts a lateWriter in front of the destination.
func (p *trip) delayFirstWrite(delay int) *lateWriter {
	server := &lateWriter{received: make(chan struct{}), delay: delay}
	if p.destination == "s3" {
		server.Handler = p.s3
		p.Setenv("AWS_ENDPOINT_URL", "http://"+p.serve(p.T, server))
		return server
	}
	store := &servedStore{Store: p.stores[p.destination].Store}
	server.Handler = store
	store.url = "http://" + p.serve(p.T, server)
	store.use(p.T)
	return server
}
