package webdav_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	dav "golang.org/x/net/webdav"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/webdav"
	"godwit/storage/filecopy"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

// farServer is a server in memory, for virtual time. A connection takes three round trips, as with
// TLS 1.2, and a request takes one. All bodies are sent in chunks.
type farServer struct {
	files  dav.FileSystem
	client *webdav.Client
	gates  *hostgate.Gates
	root   backend.Location
	// accepted, if not 0, is the number of requests at a time beyond which the status is 429.
	accepted int32
	// refuses, if not nil, reports whether the status of a request is 429.
	refuses func(*http.Request) bool
	// refusal replaces the status 429 unless it is 0.
	refusal int
	// hides, if not nil, reports whether the status of a request is 404.
	hides func(*http.Request) bool

	conns             chan net.Conn
	connections, busy atomic.Int32
	mu                sync.Mutex
	methods           map[string]int
	peak              int32
}

func newFarServer(t *testing.T, roundTrip time.Duration) *farServer {
	s := &farServer{files: dav.NewMemFS(), root: root("127.0.0.1"), conns: make(chan net.Conn), methods: map[string]int{}}
	handler := &dav.Handler{Prefix: "/dav", FileSystem: s.files, LockSystem: dav.NewMemLS()}
	server := &http.Server{ReadHeaderTimeout: time.Hour, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		busy := s.busy.Add(1)
		s.count(r.Method, busy)
		time.Sleep(roundTrip)
		response := httptest.NewRecorder()
		switch {
		case s.accepted > 0 && busy > s.accepted, s.refuses != nil && s.refuses(r):
			response.WriteHeader(cmp.Or(s.refusal, http.StatusTooManyRequests))
		case s.hides != nil && s.hides(r):
			response.WriteHeader(http.StatusNotFound)
		default:
			handler.ServeHTTP(response, r)
		}
		s.busy.Add(-1)
		w.WriteHeader(response.Code)
		_ = http.NewResponseController(w).Flush()
		time.Sleep(time.Millisecond)
		_, _ = w.Write(response.Body.Bytes())
	})}
	go func() { _ = server.Serve(s) }()
	routes, err := network.New(network.Config{
		Policy: network.ForegroundPolicy(),
		Dial: func(context.Context, string, string) (net.Conn, error) {
			s.connections.Add(1)
			time.Sleep(3 * roundTrip)
			near, far := net.Pipe()
			s.conns <- far
			return near, nil
		},
	})
	must(t, err)
	s.gates = hostgate.New()
	backends := backend.Resolver{Gates: s.gates}
	backends.RegisterClient(webdav.New(routes), "webdav")
	gated, err := backends.Resolve(s.root)
	must(t, err)
	s.client = gated.(*webdav.Client)
	t.Cleanup(func() {
		time.Sleep(time.Minute) // for dials that no request has waited for
		s.client.Close()
		_ = server.Close()
	})
	return s
}

func (s *farServer) Accept() (net.Conn, error) {
	if conn, ok := <-s.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (s *farServer) Close() error {
	close(s.conns)
	return nil
}

func (s *farServer) Addr() net.Addr { return &net.TCPAddr{} }

func (s *farServer) count(method string, busy int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.methods[method]++
	s.peak = max(s.peak, busy)
}

// seen returns the requests by method, and the most that were in progress at a time.
func (s *farServer) seen() (methods map[string]int, peak int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.methods), int(s.peak)
}

func (s *farServer) addFolders(t *testing.T, n int) {
	for i := range n {
		must(t, s.files.Mkdir(t.Context(), fmt.Sprint("d", i), 0o700))
		f, err := s.files.OpenFile(t.Context(), fmt.Sprint("d", i, "/file"), os.O_CREATE|os.O_WRONLY, 0o600)
		must(t, err)
		_, err = io.WriteString(f, newContent)
		must(t, err)
		must(t, f.Close())
	}
}

func (s *farServer) expectListing(t *testing.T, files int) {
	t.Helper()
	got := backendtest.Paths(s.client.List(t.Context(), s.root, backend.ListOptions{Recursive: true}))
	if len(got) != files || strings.Contains(strings.Join(got, ""), "!") {
		t.Errorf("the listing is %q", got)
	}
}

// publish writes a small file as a sync does.
func (s *farServer) publish(t *testing.T, path string) errcode.Code {
	to := filecopy.Target{Backend: s.client, At: s.root}
	to.At.Place = s.root.Below(path)
	to.Token = "token"
	_, err := filecopy.Publish(t.Context(), &filecopy.File{}, to)
	return codeOf(err)
}

func TestRoundTripsOfListing(t *testing.T) {
	const folders, roundTrip = 200, 40 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, roundTrip)
		s.addFolders(t, folders)
		began := time.Now()
		s.expectListing(t, folders)
		trips := time.Since(began) / roundTrip
		methods, peak := s.seen()
		if trips > 18 || methods["PROPFIND"] != folders+1 || peak != hostlimit.ServerConnections {
			t.Errorf("%d round trips for %v, %d at a time", trips, methods, peak)
		}
	})
}

func TestNearServerIsListedOnFewConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, time.Millisecond)
		s.addFolders(t, 40)
		s.expectListing(t, 40)
		if _, peak := s.seen(); peak > 4 {
			t.Errorf("%d requests at a time", peak)
		}
	})
}

func TestServerWithALimitIsListedCompletely(t *testing.T) {
	for _, accepted := range []int32{1, 4} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, 40*time.Millisecond)
			s.accepted = accepted
			s.addFolders(t, 60)
			s.expectListing(t, 60)
		})
	}
}

func TestListingUsesOnlySpareConnections(t *testing.T) {
	for downloads, want := range map[int]int{hostlimit.ServerConnections - 4: 4, hostlimit.ServerConnections: 1} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, 40*time.Millisecond)
			s.addFolders(t, 30)
			req := s.root.Request()
			req.URL += "d0/file"
			req.Whole = true
			for range downloads {
				r, err := s.client.Open(t.Context(), req)
				must(t, err)
				t.Cleanup(func() { _ = r.Body.Close() })
			}
			s.expectListing(t, 30)
			if _, peak := s.seen(); peak != want {
				t.Errorf("%d folders at a time beside %d downloads", peak, downloads)
			}
		})
	}
}

func TestDownloadsTakeOverTheConnectionsOfAListing(t *testing.T) {
	speedtest.Slow(t)
	const folders, roundTrip = 400, 40 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, roundTrip)
		s.addFolders(t, folders)
		var all sync.WaitGroup
		for range hostlimit.ServerConnections {
			all.Go(func() {
				time.Sleep(10 * roundTrip)
				req := s.root.Request()
				req.URL += "d0/file"
				req.Whole = true
				r, err := s.client.Open(t.Context(), req)
				if err == nil {
					_, err = io.Copy(io.Discard, r.Body)
					_ = r.Body.Close()
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		s.expectListing(t, folders)
		all.Wait()
		if _, peak := s.seen(); peak > hostlimit.ServerConnections+1 {
			t.Errorf("%d requests at a time", peak)
		}
	})
}

func TestRequestsAndConnectionsOfManyUploads(t *testing.T) {
	const workers, folders = 8, 6
	for _, roundTrip := range []time.Duration{40 * time.Millisecond, 400 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, roundTrip)
			var all sync.WaitGroup
			for worker := range workers {
				all.Go(func() {
					for folder := range folders {
						if code := s.publish(t, fmt.Sprint("d", folder, "/f", worker)); code != "" {
							t.Errorf("the upload of d%d/f%d fails with %s, want success", folder, worker, code)
						}
					}
				})
			}
			all.Wait()
			// Each file is looked up under both of its names, and each folder once.
			const files = workers * folders
			want := map[string]int{"MKCOL": folders, "PUT": files, "MOVE": files, "PROPFIND": 2*files + folders + 1}
			if got, _ := s.seen(); !maps.Equal(got, want) || s.connections.Load() > 2*workers {
				t.Errorf("at %v: %v on %d connections, want %v", roundTrip, got, s.connections.Load(), want)
			}
		})
	}
}

func TestKnownFolderMayBeGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, time.Millisecond)
		for _, path := range []string{"a/b/first", "a/b/second", "a/c/third"} {
			if code := s.publish(t, path); code != "" {
				t.Errorf("the upload of %s fails with %s, want success", path, code)
			}
			s.expectListing(t, 1)
			must(t, s.files.RemoveAll(t.Context(), "a"))
		}
	})
}
