package reach

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

const (
	// A server is compared when it has been silent for slowDial during a dial, or for slowResponse during
	// a request.
	slowDial     = 3 * time.Second
	slowResponse = 20 * time.Second
	// verdictTime is how long the result of a comparison is valid, and forgetTime how long it is remembered.
	verdictTime = 10 * time.Second
	forgetTime  = time.Minute
	// maxComparisons is how many servers are compared at a time.
	maxComparisons = 64
	// handoverTime is how long the shards of an impaired node may take to leave.
	handoverTime = 20 * time.Second
	// minContent is the size in bytes from which a write counts as the progress of an upload.
	minContent = 4 << 10
)

// Target is a server, with the namespace whose egress rules apply to it.
type Target struct {
	Namespace string
	network.Target
}

// Servers observes the connections of a node. When a server fails, Servers compares this node with others,
// and impairs it if only they reach the server. The zero value compares nothing until Watch is called.
// Servers is safe for concurrent use.
type Servers struct {
	mu sync.Mutex
	// ctx and cluster are the arguments of Watch.
	ctx         context.Context
	cluster     Cluster
	servers     map[Target]*server
	comparisons int
	// impairedAt is zero unless the node is impaired.
	impairedAt time.Time
	// expiries counts the impairments in a row that have ended without a repair.
	expiries int
}

// server is the state of the connections to a target.
type server struct {
	target Target
	// progress grows when bytes arrive from the server, or content is sent to it.
	progress atomic.Uint64

	dialing, open int
	// pass belongs to some request to the server, or is nil.
	pass *hostgate.Pass
	// silence is how long work has waited while progress was equal to seen.
	silence time.Duration
	seen    uint64
	// comparing is nil, or is closed at the end of the current comparison. compared is when the last one ended.
	comparing chan struct{}
	compared  time.Time
	// down means that no node reached the server in the last comparison, and that it has been silent since.
	down bool
}

// Watch compares this node with the others until ctx ends.
func (ss *Servers) Watch(ctx context.Context, cluster Cluster) {
	ss.mu.Lock()
	ss.ctx = ctx
	ss.cluster = cluster
	ss.servers = map[Target]*server{}
	ss.mu.Unlock()
	everySecond(ctx, ss.findSilent)
}

func (ss *Servers) findSilent(context.Context) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	for target, s := range ss.servers {
		switch progress := s.progress.Load(); {
		case progress != s.seen:
			s.seen = progress
			s.silence = 0
			s.down = false
		case s.dialing > 0 || (s.open > 0 && s.pass.HostIsAwaited()):
			s.silence += time.Second
		case s.open == 0 && s.comparing == nil && time.Since(s.compared) > forgetTime:
			delete(ss.servers, target)
		default:
			s.silence = 0
		}
		if s.silence >= slowResponse || (s.dialing > 0 && s.silence >= slowDial) {
			ss.startComparison(s)
		}
	}
}

// Observer returns the observer for the connections of a namespace.
func (ss *Servers) Observer(namespace string) network.Observer {
	return func(ctx context.Context, to network.Target, dial func() (net.Conn, error)) (net.Conn, error) {
		s := ss.beginDial(Target{namespace, to}, hostgate.Latest(ctx))
		if s == nil {
			return dial()
		}
		conn, err := dial()
		ss.endDial(s, err)
		if err == nil {
			return &observedConn{Conn: conn, all: ss, server: s}, nil
		}
		if ctx.Err() == nil && !isDenied(err) {
			ss.delayFailure(ctx, s)
		}
		return nil, err
	}
}

// isDenied reports whether the egress rules forbid a connection, which is no fault of the node.
func isDenied(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Code == errcode.Egress
}

// beginDial returns nil before Watch.
func (ss *Servers) beginDial(to Target, pass *hostgate.Pass) *server {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if ss.cluster == nil {
		return nil
	}
	s := ss.servers[to]
	if s == nil {
		s = &server{target: to}
		ss.servers[to] = s
	}
	s.dialing++
	s.pass = cmp.Or(pass, s.pass)
	return s
}

func (ss *Servers) endDial(s *server, err error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	s.dialing--
	if err == nil {
		s.open++
	}
}

// delayFailure returns when a failed dial is known not to be the fault of this node, or when the work has had
// time to move. If the work got the error at once, a transfer without retries would fail, and a webhook would
// wait for minutes on the next node.
func (ss *Servers) delayFailure(ctx context.Context, s *server) {
	ss.mu.Lock()
	ss.startComparison(s)
	comparing := s.comparing
	down := s.down
	ss.mu.Unlock()
	if comparing != nil && !down {
		select {
		case <-comparing:
		case <-ctx.Done():
		}
	}
	select {
	case <-time.After(time.Until(ss.impairedSince().Add(handoverTime))):
	case <-ctx.Done():
	case <-ss.ctx.Done():
	}
}

func (ss *Servers) impairedSince() time.Time {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	return ss.impairedAt
}

// startComparison compares this node with others, if that is due. The caller holds ss.mu.
func (ss *Servers) startComparison(s *server) {
	if s.comparing != nil || time.Since(s.compared) < verdictTime || ss.comparisons >= maxComparisons {
		return
	}
	s.comparing = make(chan struct{})
	ss.comparisons++
	panics.Go(ss.ctx, func() {
		var v verdict
		defer func() { ss.endComparison(s, v) }()
		v = ss.compare(s)
	})
}

func (ss *Servers) endComparison(s *server, v verdict) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.comparisons--
	close(s.comparing)
	s.comparing = nil
	s.compared = time.Now()
	s.silence = 0
	s.down = v.down
	if v.cause != "" && ss.impairedAt.IsZero() {
		ss.impairedAt = time.Now()
		panics.Go(ss.ctx, func() { ss.impair(s.target, v.cause) })
	}
}

// observedConn reports its progress to its server.
type observedConn struct {
	net.Conn
	all    *Servers
	server *server
	// asked is set after the first write, and answered after the first read.
	asked, answered, closed atomic.Bool
}

// NetConn returns the underlying connection.
func (c *observedConn) NetConn() net.Conn { return c.Conn }

// Read implements io.Reader.
func (c *observedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.answered.Store(true)
		c.server.progress.Add(1)
	}
	return n, err
}

// Write implements io.Writer.
func (c *observedConn) Write(p []byte) (int, error) {
	c.asked.Store(true)
	n, err := c.Conn.Write(p)
	if n >= minContent {
		c.server.progress.Add(1)
	}
	return n, err
}

// Close implements io.Closer. A request that has got no byte counts as a failure, because a dead proxy may
// still accept connections.
func (c *observedConn) Close() error {
	if !c.closed.Swap(true) {
		c.all.mu.Lock()
		c.server.open--
		// While other connections are open, this may be the data connection of an FTP upload.
		if c.asked.Load() && !c.answered.Load() && c.server.open == 0 {
			c.all.startComparison(c.server)
		}
		c.all.mu.Unlock()
	}
	return c.Conn.Close()
}
