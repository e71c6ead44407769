package peers

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"godwit/node/internal/localuser"
)

const (
	// maxRequests is the maximum number of concurrent requests.
	maxRequests = 1024
	// maxHeader is the maximum size of a request's header in bytes.
	maxHeader = 8 << 10
	// openingTimeout is how long a new connection may stay idle before its first request.
	openingTimeout = time.Minute
)

// Handler responds to a request from the node named from. Its context is canceled when the caller stops waiting. The
// returned bytes must not be modified later.
type Handler func(ctx context.Context, from, kind string, body []byte) ([]byte, error)

// Server responds to requests from other nodes.
type Server struct {
	handler     Handler
	log         *slog.Logger
	incarnation atomic.Pointer[string]
	alias       atomic.Pointer[string]
	// slots is a semaphore for the requests in progress.
	slots  chan struct{}
	server *http.Server
	// served is closed when the server stops accepting connections.
	served chan struct{}
}

// Serve serves requests from other nodes on listener until Close is called. It accepts only requests addressed to
// incarnation, which identifies this node process. config is called for each connection and must return a configuration
// that offers h2, requires client certificates, and sets VerifyConnection, which is called again for each request. If
// userOf is not nil, only this process's user and root are served. If both are nil, connections are not authenticated.
func Serve(listener net.Listener, config func() *tls.Config, userOf localuser.Lookup, incarnation string, handler Handler, log *slog.Logger) *Server {
	s := &Server{handler: handler, log: log, slots: make(chan struct{}, maxRequests), served: make(chan struct{})}
	s.SetIncarnation(incarnation)
	s.server = &http.Server{
		Handler:   http.HandlerFunc(s.serve),
		Protocols: onlyHTTP2(),
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: maxRequests,
			SendPingTimeout:      pingAfter,
			PingTimeout:          pingTimeout,
		},
		ReadHeaderTimeout: openingTimeout,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	if userOf != nil {
		localuser.Restrict(s.server, userOf)
	}
	serve := s.server.Serve
	if config != nil {
		s.server.TLSConfig = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return config(), nil }}
		s.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if config().VerifyConnection(*r.TLS) != nil {
				// The client's CA is no longer trusted. Serve this request, but force a reconnect, because the client
				// may have a new certificate by now.
				w.Header().Set("Connection", "close")
			}
			s.serve(w, r)
		})
		serve = func(l net.Listener) error { return s.server.ServeTLS(l, "", "") }
	}
	go func() {
		defer close(s.served)
		if err := serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("peer server stopped unexpectedly", slog.Any("error", err))
		}
	}()
	return s
}

// SetIncarnation changes the node instance ID that requests must be addressed to. New requests for the previous ID are
// rejected, but those in progress continue.
func (s *Server) SetIncarnation(incarnation string) { s.incarnation.Store(&incarnation) }

// SetAlias sets a second ID that requests may be addressed to, for callers that do not know the node's current
// incarnation.
func (s *Server) SetAlias(alias string) { s.alias.Store(&alias) }

// accepts reports whether a request for an incarnation is meant for this server.
func (s *Server) accepts(incarnation string) bool {
	alias := s.alias.Load()
	isAlias := alias != nil && incarnation == *alias
	return incarnation == *s.incarnation.Load() || isAlias
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	if err := localuser.Check(r); err != nil {
		w.Header().Set("Connection", "close") // the lookup may have failed only temporarily
		http.Error(w, err.Error()+": run all nodes as one user, or give them certificates with --keys-dir", http.StatusForbidden)
		return
	}
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	default:
		http.Error(w, "too many requests", http.StatusTooManyRequests)
		return
	}
	if !s.accepts(r.Header.Get(incarnationHeader)) {
		// The client may have resolved a host name to an address that its target node no longer uses. Close the
		// connection; otherwise the client would keep it forever and never resolve the name again.
		w.Header().Set("Connection", "close")
		http.Error(w, "request was addressed to a different node instance", http.StatusMisdirectedRequest)
		return
	}
	timeout, err := time.ParseDuration(r.Header.Get(timeoutHeader))
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	var body []byte
	if err == nil {
		body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	}
	if err = errors.Join(err, ctx.Err()); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := s.handle(ctx, r.Header.Get(fromHeader), strings.TrimPrefix(r.URL.Path, "/"), body)
	if err == nil {
		// Discard a response produced after the deadline, because it may just report the timeout. A client whose own
		// timer fires late would treat it as final instead of retrying on the node that takes over.
		err = ctx.Err()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = w.Write(answer)
}

// handle calls the handler. A panic is logged and returned as an error instead of crashing the process.
func (s *Server) handle(ctx context.Context, from, kind string, body []byte) (answer []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			s.log.ErrorContext(ctx, "peer request handler panicked", slog.String("kind", kind), slog.String("node", from),
				slog.Any("panic", p), slog.String("stack", string(debug.Stack())))
			err = errors.New("internal error")
		}
	}()
	return s.handler(ctx, from, kind, body)
}

// Close closes all connections and waits for running requests to return. It must be called at most once.
func (s *Server) Close() {
	_ = s.server.Close()
	for range cap(s.slots) {
		s.slots <- struct{}{}
	}
	<-s.served
}
