// Package resumabletest provides tus and IETF resumable upload servers with fault injection.
package resumabletest

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend/webtest"
)

// Options configure a new upload server.
type Options struct {
	// TLS serves https. HTTP2 also offers HTTP/2 over TLS.
	TLS, HTTP2 bool
	// Addr is the listen address. The default is 127.0.0.1:0.
	Addr string
	// Dir is the folder in which uploads are stored, one file per upload. If Dir is empty, they are kept in memory.
	Dir string
	// Extensions lists the tus extensions to offer; nil means all that the server implements.
	Extensions []string
	// Algorithms lists the algorithms offered by the tus checksum extension; nil means md5, sha1 and sha256.
	Algorithms []string
	// MaxSize, MaxAppend and MinAppend are size limits in bytes. Zero means no limit.
	MaxSize, MaxAppend, MinAppend int64
	// Expires is the upload lifetime that the server advertises. If zero, no expiry is advertised.
	Expires time.Duration
	// Faults holds the initial faults.
	Faults Faults
}

// Faults lists the faults that a test can inject into an upload server. The zero value is a server
// without faults. Repeat counts may be [webtest.Always].
type Faults struct {
	// Status is an HTTP status that the server returns without reading the request body. It applies to requests that
	// match Method; an empty Method matches everything but OPTIONS. The first StatusAfter matching requests are handled
	// normally, and the next StatusTimes requests get the status. RetryAfter, if not empty, is sent verbatim as
	// Retry-After.
	Status      int
	StatusTimes int
	StatusAfter int
	Method      string
	RetryAfter  string
	// OptionsStatus is the status returned for OPTIONS.
	OptionsStatus int
	// CutAfter closes the connection after this many bytes of an append request, and keeps those
	// bytes. It applies CutTimes times.
	CutAfter int64
	CutTimes int
	// LoseReplies is the number of responses to drop for requests whose method is LoseMethod. The server executes the
	// request and then closes the connection without responding.
	LoseReplies int
	LoseMethod  string
	// Locked is the number of HEAD and PATCH requests that get status 423.
	Locked int
	// KeepLess is the number of bytes dropped from the end of an append request; the response
	// reports the lower offset. It applies KeepTimes times.
	KeepLess  int64
	KeepTimes int
	// Lie is added to the offset that the server reports in its next LieTimes PATCH responses.
	Lie      int64
	LieTimes int
	// Damage is the number of request bodies to corrupt by flipping one bit.
	Damage int
	// NoPatch rejects PATCH with 405. POST with X-HTTP-Method-Override is still accepted.
	NoPatch bool
	// ForgetParts removes partial uploads after they are concatenated.
	ForgetParts bool
	// Location, if set, replaces the location of a created upload.
	Location string
	// NoInterim suppresses informational responses.
	NoInterim bool
	// ResultStatus is the status returned for a complete upload; 0 means 200.
	ResultStatus int
	// NoComplete omits Upload-Complete from responses to PATCH.
	NoComplete bool
	// MaxBody rejects larger requests with 413, as a proxy does; 0 means no limit.
	MaxBody int64
}

// counted maps each fault's repeat counter to a description of the fault, for reporting faults that were never
// triggered.
func (f *Faults) counted() map[*int]string {
	return map[*int]string{
		&f.StatusTimes: fmt.Sprint("status ", f.Status),
		&f.CutTimes:    "cut connection",
		&f.LoseReplies: "lost reply to " + f.LoseMethod,
		&f.Locked:      "locked upload",
		&f.KeepTimes:   "dropped bytes",
		&f.LieTimes:    "wrong offset",
		&f.Damage:      "damaged content",
	}
}

// Stored describes an upload held by the server.
type Stored struct {
	// Path is the path of the upload's URL.
	Path string
	// Offset is the number of bytes received, and Length is the expected total.
	Offset, Length int64
	// Partial is set for a partial upload that is meant to be concatenated. Complete is set once all bytes have been
	// received.
	Partial, Complete bool
	// Metadata is the value of the Upload-Metadata header for tus, or of Content-Disposition otherwise.
	Metadata string
	// ContentType is the content type of the creation request.
	ContentType string
	// SHA256 is the digest of the received bytes, in lower-case hex.
	SHA256 string
}

// Server is a running tus or IETF resumable upload server. It accepts the requests that its
// specification allows, and records violations by clients. Its methods may be called from any
// goroutine.
type Server struct {
	webtest.Server
	opts Options
	// connections counts the open connections.
	connections sync.WaitGroup

	mu         sync.Mutex // guards what follows
	faults     Faults
	hits       *faulttest.Counter
	uploads    map[string]*upload
	order      []*upload
	violations []string
	requests   []webtest.Request
	received   int64
	conflicts  int
}

// Path is the path at which uploads are created.
const Path = "/files/"

func start(opts Options, serve func(*Server) http.HandlerFunc) (*Server, error) {
	s := &Server{opts: opts, faults: opts.Faults, uploads: map[string]*upload{}}
	return s, s.Listen(&http.Server{
		Handler: serve(s),
		// Track the open connections, because net/http is slow to close a connection whose request
		// it has not read completely.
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

// Close closes all connections and discards all uploads.
func (s *Server) Close() {
	s.Server.Close()
	s.connections.Wait()
	s.mu.Lock()
	order := s.order
	s.uploads = map[string]*upload{}
	s.order = nil
	s.mu.Unlock()
	for _, u := range order {
		u.busy.Lock()
		u.content.close()
		u.busy.Unlock()
	}
}

// URL returns the URL at which uploads are created.
func (s *Server) URL() string { return s.Server.URL(Path) }

// Set calls change to modify the faults. The changes apply to subsequent requests.
func (s *Server) Set(change func(*Faults)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.faults)
	for times, fault := range s.faults.counted() {
		if *times != 0 {
			s.hits.Expect(fault)
		}
	}
}

// checkFaults arranges for the test to fail if a fault with a repeat count is never triggered. It returns s.
func (s *Server) checkFaults(tb testing.TB) *Server {
	s.Set(func(*Faults) { s.hits = faulttest.For(tb) })
	return s
}

// spend is like [webtest.Spend], but also records that the fault was triggered. The caller must hold mu.
func (s *Server) spend(times *int) bool {
	if !webtest.Spend(times) {
		return false
	}
	s.hits.Count(s.faults.counted()[times], true)
	return true
}

// Forget makes the server return the given status, 404 or 410, for all uploads whose URLs end in suffix. An empty
// suffix matches all uploads.
func (s *Server) Forget(status int, suffix string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for path, u := range s.uploads {
		if strings.HasSuffix(path, suffix) {
			u.gone = status
		}
	}
}

// Violations returns the clients' violations of the specification.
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

// Received returns the total number of content bytes received, including duplicates.
func (s *Server) Received() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received
}

// Conflicts returns the number of requests whose offset did not match the upload's current offset.
func (s *Server) Conflicts() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conflicts
}

// Uploads returns the uploads in creation order, omitting those that the server has forgotten.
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

// violated records a client's violation of the specification.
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
		Method: r.Method,
		Path:   r.URL.Path,
		Host:   r.Host,
		Query:  r.URL.RawQuery,
		Header: r.Header.Clone(),
		Proto:  r.Proto,
		At:     time.Now(),
	})
}

// injectFault responds with an injected error status if one applies to the request, and reports whether it did.
func (s *Server) injectFault(w http.ResponseWriter, method string, length int64) bool {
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
		s.spend(&f.StatusTimes)
		return f.Status, f.RetryAfter
	case (method == http.MethodHead || method == http.MethodPatch) && s.spend(&f.Locked):
		return http.StatusLocked, ""
	case f.MaxBody > 0 && length > f.MaxBody:
		return http.StatusRequestEntityTooLarge, ""
	}
	return 0, ""
}

// loses closes the connection without responding if the LoseReplies fault applies to the request.
func (s *Server) loses(method string) {
	s.mu.Lock()
	lost := s.faults.LoseMethod == method && s.spend(&s.faults.LoseReplies)
	s.mu.Unlock()
	if lost {
		panic(http.ErrAbortHandler)
	}
}
