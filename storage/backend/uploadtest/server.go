// Package uploadtest has servers for resumable uploads, of tus and of HTTP, that misbehave on command.
package uploadtest

import (
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/storage/backend/webtest"
)

// Options describe a server for uploads when it is made.
type Options struct {
	// TLS serves https, HTTP2 offers HTTP/2 with it.
	TLS, HTTP2 bool
	// Addr is where it listens, 127.0.0.1:0 when empty.
	Addr string
	// Dir is where content is kept, one file for each upload; in memory when
	// empty.
	Dir string
	// Extensions are those of tus, all that the server has when nil.
	Extensions []string
	// Algorithms are those of the tus checksum extension, sha1 and sha256 when
	// nil.
	Algorithms []string
	// MaxSize, MaxAppend and MinAppend are limits in bytes, 0 for none.
	MaxSize, MaxAppend, MinAppend int64
	// Expires is how long an upload is said to be kept, 0 for nothing said.
	Expires time.Duration
	// Faults is how it begins.
	Faults Faults
}

// Faults is everything that a test can command of a server for uploads.
// The zero value is a server without faults. Times may be [webtest.Always].
type Faults struct {
	// Status answers requests of Method ("" for any but OPTIONS) with that status
	// before anything is read, StatusTimes times, after the first StatusAfter
	// ones, with RetryAfter as sent if it is not empty.
	Status      int
	StatusTimes int
	StatusAfter int
	Method      string
	RetryAfter  string
	// OptionsStatus answers OPTIONS with that status.
	OptionsStatus int
	// CutAfter ends the connection after so many bytes of a request that adds
	// some, keeping them, CutTimes times.
	CutAfter int64
	CutTimes int
	// LoseReplies carries out so many requests of LoseMethod and ends the
	// connection instead of answering.
	LoseReplies int
	LoseMethod  string
	// Locked answers HEAD and PATCH with 423, so many times.
	Locked int
	// KeepLess drops the last bytes of a request that adds some and says so,
	// KeepTimes times.
	KeepLess  int64
	KeepTimes int
	// Lie is added to the offset that an answer to PATCH names, LieTimes times.
	Lie      int64
	LieTimes int
	// Damage flips a bit of what arrives by so many requests.
	Damage int
	// NoPatch answers PATCH with 405: POST with X-HTTP-Method-Override is taken.
	NoPatch bool
	// ForgetParts removes partial uploads once they were put together.
	ForgetParts bool
	// Location, in place of that of the upload made.
	Location string
	// NoInterim sends no informational answers.
	NoInterim bool
	// ResultStatus is what the complete upload is answered with, 200 when 0.
	ResultStatus int
	// NoComplete leaves Upload-Complete out of answers to PATCH.
	NoComplete bool
	// MaxBody answers 413 to requests with more bytes, as a proxy does; 0 for
	// none.
	MaxBody int64
}

// Stored is an upload that a server has.
type Stored struct {
	// Path is that of its URL.
	Path string
	// Offset is how many bytes it has, Length how many it is to have.
	Offset, Length int64
	// Partial is a part of another upload; Complete, that nothing is missing.
	Partial, Complete bool
	// Metadata is the Upload-Metadata (tus) or the Content-Disposition.
	Metadata string
	// ContentType is that of the creation.
	ContentType string
	// SHA256 is the digest of what it has, in lower-case hex.
	SHA256 string
}

// Server is a running server for uploads: of tus, or of resumable uploads for
// HTTP. It takes what its specification allows, and notes what a client does
// against it. Its methods may be called from any goroutine.
type Server struct {
	webtest.Server
	opts Options
	// connections are those that are open.
	connections sync.WaitGroup

	mu         sync.Mutex // guards what follows
	faults     Faults
	uploads    map[string]*upload
	order      []*upload
	violations []string
	requests   []webtest.Request
	received   int64
	conflicts  int
}

// Path is where uploads are made.
const Path = "/files/"

func start(opts Options, serve func(*Server) http.HandlerFunc) (*Server, error) {
	s := &Server{opts: opts, faults: opts.Faults, uploads: map[string]*upload{}}
	return s, s.Listen(&http.Server{
		Handler: serve(s),
		// net/http lingers on a connection whose request it has not read whole.
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				s.connections.Add(1)
			case http.StateClosed:
				s.connections.Done()
			}
		},
	}, webtest.Options{TLS: opts.TLS, HTTP2: opts.HTTP2, Addr: opts.Addr})
}

// Close cuts all connections and forgets everything.
func (s *Server) Close() {
	s.Server.Close()
	s.connections.Wait()
	s.mu.Lock()
	order := s.order
	s.uploads, s.order = map[string]*upload{}, nil
	s.mu.Unlock()
	for _, u := range order {
		u.busy.Lock()
		u.content.close()
		u.busy.Unlock()
	}
}

// URL is where uploads are made.
func (s *Server) URL() string { return s.Server.URL(Path) }

// Set changes the faults of requests that begin from now on.
func (s *Server) Set(change func(*Faults)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.faults)
}

// Forget makes the uploads whose URLs end in suffix, all when empty, answer with
// status from now on: 404 or 410.
func (s *Server) Forget(status int, suffix string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for path, u := range s.uploads {
		if strings.HasSuffix(path, suffix) {
			u.gone = status
		}
	}
}

// Violations are what clients did against the specification.
func (s *Server) Violations() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.violations)
}

// Requests lists the requests received so far, without their bodies.
func (s *Server) Requests() []webtest.Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Received is the number of content bytes that arrived, repeated ones included.
func (s *Server) Received() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received
}

// Conflicts is how many requests named another offset than the upload has.
func (s *Server) Conflicts() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conflicts
}

// Uploads lists what the server has, in the order in which it was made, without
// what it has forgotten.
func (s *Server) Uploads() []Stored {
	s.mu.Lock()
	order := slices.Clone(s.order)
	s.mu.Unlock()
	var all []Stored
	for _, u := range order {
		u.busy.Lock()
		if u.gone == 0 {
			all = append(all, u.stored())
		}
		u.busy.Unlock()
	}
	return all
}

// violated notes what a client did against the specification.
func (s *Server) violated(r *http.Request, what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.violations = append(s.violations, r.Method+" "+r.URL.Path+": "+what)
}

// record notes a request.
func (s *Server) record(r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, webtest.Request{
		Method: r.Method, Path: r.URL.Path, Host: r.Host, Query: r.URL.RawQuery, Header: r.Header.Clone(), Proto: r.Proto, At: time.Now(),
	})
}

// strikes answers a request with a status on command.
func (s *Server) strikes(w http.ResponseWriter, method string, length int64) bool {
	status, after := s.striking(method, length)
	if status == 0 {
		return false
	}
	if after != "" {
		w.Header().Set("Retry-After", after)
	}
	http.Error(w, "refused on command", status)
	return true
}

func (s *Server) striking(method string, length int64) (status int, after string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := &s.faults
	switch {
	case f.Status != 0 && f.StatusTimes != 0 && (f.Method == "" || f.Method == method):
		if f.StatusAfter > 0 {
			f.StatusAfter--
			return 0, ""
		}
		webtest.Spend(&f.StatusTimes)
		return f.Status, f.RetryAfter
	case (method == http.MethodHead || method == http.MethodPatch) && webtest.Spend(&f.Locked):
		return http.StatusLocked, ""
	case f.MaxBody > 0 && length > f.MaxBody:
		return http.StatusRequestEntityTooLarge, ""
	}
	return 0, ""
}

// loses ends the connection in place of an answer, on command.
func (s *Server) loses(method string) {
	s.mu.Lock()
	lost := s.faults.LoseMethod == method && webtest.Spend(&s.faults.LoseReplies)
	s.mu.Unlock()
	if lost {
		panic(http.ErrAbortHandler)
	}
}
