package reach

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"godwit/actors"
	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/node/health/diagnosis"
	"godwit/transfer/errcode"
)

const (
	// slowDial and slowResponse are how long a server may be silent during a dial or a request, respectively, before
	// this node checks whether other nodes can reach it.
	slowDial     = 3 * time.Second
	slowResponse = 20 * time.Second
	// comparisonTTL is how long a comparison's result is valid. forgetTime is how long an idle server is remembered.
	comparisonTTL = 10 * time.Second
	forgetTime    = time.Minute
	// maxComparisons is the maximum number of concurrent comparisons.
	maxComparisons = 64
	// minContent is the minimum size in bytes at which a write counts as upload progress.
	minContent = 4 << 10
)

// Target is a server, with the namespace whose egress rules apply to it.
type Target struct {
	Namespace string
	network.Target
}

// Servers monitors a node's connections to remote servers. When a server fails, it checks whether other nodes can reach
// that server, and if so reroutes its jobs to them. The zero value does nothing until Watch is called. Servers is safe
// for concurrent use.
type Servers struct {
	// Logger must be set before Watch.
	Logger *slog.Logger

	mu sync.Mutex
	// ctx and cluster are the arguments of Watch.
	ctx         context.Context
	cluster     Cluster
	servers     map[Target]*server
	comparisons int
	// former is the last working server that was evicted from the servers map, or nil. It serves as an extra test
	// target when the node checks its own connectivity.
	former atomic.Pointer[Target]
	// suspectedAt is the last time that other nodes could reach a server that this node could not, or nil. Each time it
	// is set, judgeSoon is signaled to trigger a check of this node's connectivity.
	suspectedAt atomic.Pointer[time.Time]
	judgeSoon   chan struct{}
}

// server is the state of the connections to a target.
type server struct {
	target Target
	// progress is incremented when bytes arrive from the server or content is sent to it.
	progress atomic.Uint64

	dialing, open int
	// waiting holds the dials and connections of unfinished jobs.
	waiting map[*observedConn]struct{}
	// pass is the host limiter pass of a recent request to the server, or nil.
	pass *hostgate.Pass
	// silence is how long jobs have been waiting on the server without progress. seen is the last observed value of the
	// progress counter, and responded is when that value last changed.
	silence   time.Duration
	seen      uint64
	responded time.Time
	// comparing is closed when the current comparison finishes, and is nil if there is none. compared is when the last
	// one finished.
	comparing chan struct{}
	compared  time.Time
	// finding is the result of the last comparison. It is cleared when the server responds.
	finding
}

// Watch compares this node's connectivity with that of the others until ctx is done.
func (ss *Servers) Watch(ctx context.Context, cluster Cluster) {
	ss.mu.Lock()
	ss.ctx = ctx
	ss.cluster = cluster
	ss.servers = map[Target]*server{}
	ss.judgeSoon = make(chan struct{}, 1)
	ss.mu.Unlock()
	panics.Go(ctx, func() { ss.followRoute(ctx) })
	everySecond(ctx, ss.review)
}

// review starts comparisons for unresponsive servers, and reroutes the jobs for servers that only other nodes can
// reach.
func (ss *Servers) review(context.Context) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	var stuck []actors.Stuck
	for target, s := range ss.servers {
		maps.DeleteFunc(s.waiting, func(c *observedConn, _ struct{}) bool { return c.work.Err() != nil })
		switch progress := s.progress.Load(); {
		case progress != s.seen:
			s.seen = progress
			s.silence = 0
			s.responded = time.Now()
			s.finding = finding{}
		case s.dialing > 0 || (s.open > 0 && s.pass.HostIsAwaited()):
			s.silence += time.Second
		case s.open == 0 && s.comparing == nil && len(s.waiting) == 0 && min(time.Since(s.compared), time.Since(s.responded)) > forgetTime:
			delete(ss.servers, target)
			if s.seen > 0 && !target.OwnStore {
				ss.former.Store(&target)
			}
		default:
			s.silence = 0
		}
		dialIsSlow := s.dialing > 0 && s.silence >= slowDial
		if s.silence >= slowResponse || dialIsSlow {
			ss.startComparison(s)
		}
		stuck = append(stuck, ss.stuckAt(s)...)
	}
	if len(stuck) > 0 {
		ss.cluster.Divert(stuck)
	}
}

// stuckAt returns the jobs that are waiting for a server that only other nodes can reach. The caller holds ss.mu.
func (ss *Servers) stuckAt(s *server) (stuck []actors.Stuck) {
	switch {
	case s.probingPeer == "":
		return nil
	case len(s.waiting) > 0:
		ss.startComparison(s) // the fault may clear, or the probing peer may leave
	case time.Since(s.compared) > comparisonTTL:
		s.finding = finding{}
	}
	for c := range s.waiting {
		stuck = append(stuck, actors.Stuck{ID: c.record, To: s.probingPeer, GiveUp: c.release})
	}
	return stuck
}

// Observer returns the observer for the connections of a namespace.
func (ss *Servers) Observer(namespace string) network.Observer {
	return func(ctx context.Context, to network.Target, dial func() (net.Conn, error)) (net.Conn, error) {
		c := ss.beginDial(ctx, Target{namespace, to})
		if c == nil {
			return dial()
		}
		conn, err := dial()
		ss.endDial(c.server, err)
		if err == nil {
			c.Conn = conn
			return c, nil
		}
		defer c.release()
		if ctx.Err() != nil || isDenied(err) {
			return nil, err
		}
		if cause := ss.delayFailure(ctx, c); cause != "" {
			e := network.Describe(ctx, err, to.Address) // other error types lose their causes further up
			e.Err = errors.Join(e.Err, diagnosis.Error(cause))
			return nil, e
		}
		return nil, err
	}
}

// isDenied reports whether the egress rules forbid a connection, which is not a node fault.
func isDenied(err error) bool { return errcode.Has(err, errcode.Egress) }

// beginDial registers a dial. It returns nil if Watch was not called yet.
func (ss *Servers) beginDial(ctx context.Context, to Target) *observedConn {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if ss.cluster == nil {
		return nil
	}
	s := ss.servers[to]
	if s == nil {
		s = &server{target: to, waiting: map[*observedConn]struct{}{}}
		ss.servers[to] = s
	}
	s.dialing++
	s.pass = cmp.Or(hostgate.Latest(ctx), s.pass)
	c := &observedConn{all: ss, server: s}
	work, record := actors.WorkOf(ctx)
	c.record = record
	c.work, c.release = context.WithCancel(work)
	if record != "" {
		s.waiting[c] = struct{}{}
	}
	return c
}

func (ss *Servers) endDial(s *server, err error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	s.dialing--
	if err == nil {
		s.open++
	}
}

// delayFailure holds back a dial error while the node finds out whether its own network is at fault, and if so, until
// it is decided whether the job moves to another node. Reporting the error immediately would fail a transfer that has
// no retries, and make a webhook back off for minutes on the next node. If another node can reach the server,
// delayFailure returns a description of the local problem.
func (ss *Servers) delayFailure(ctx context.Context, c *observedConn) (cause string) {
	for {
		ss.mu.Lock()
		ss.startComparison(c.server)
		comparing := c.server.comparing
		found := c.server.finding
		ss.mu.Unlock()
		undecided := comparing != nil && found == finding{}
		mayMove := found.probingPeer != "" && c.record != ""
		if !undecided && !mayMove {
			return found.cause
		}
		select {
		case <-comparing:
		case <-time.After(time.Second):
		case <-c.work.Done():
			return ""
		case <-ctx.Done():
			return ""
		case <-ss.ctx.Done():
			return ""
		}
	}
}

// startComparison starts a connectivity comparison for s if one is due. The caller holds ss.mu.
func (ss *Servers) startComparison(s *server) {
	if s.comparing != nil || time.Since(s.compared) < comparisonTTL || ss.comparisons >= maxComparisons {
		return
	}
	s.comparing = make(chan struct{})
	ss.comparisons++
	panics.Go(ss.ctx, func() {
		var f finding
		defer func() { ss.endComparison(s, f) }()
		f = ss.compare(s)
	})
}

func (ss *Servers) endComparison(s *server, f finding) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.comparisons--
	close(s.comparing)
	s.comparing = nil
	s.compared = time.Now()
	s.silence = 0
	if f.probingPeer != "" && s.probingPeer == "" {
		ss.Logger.Warn("server is unreachable from this node, moving its jobs to another node", slog.String("reason", f.cause))
	}
	s.finding = f
}

// observedConn is a connection that reports its progress to its server entry.
type observedConn struct {
	net.Conn
	all    *Servers
	server *server
	// record is the ID of the job that opened the connection, or "" for an API call. work is a context that is canceled
	// when the job stops or release is called.
	record  string
	work    context.Context
	release context.CancelFunc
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

// Close implements io.Closer. A request that received no bytes counts as a failure, because a dead proxy may still
// accept connections.
func (c *observedConn) Close() error {
	if !c.closed.Swap(true) {
		c.release()
		c.all.mu.Lock()
		c.server.open--
		// Ignore an unanswered connection if others are still open, because it may be the write-only data connection of
		// an FTP upload.
		unanswered := c.asked.Load() && !c.answered.Load()
		if unanswered && c.server.open == 0 {
			c.all.startComparison(c.server)
		}
		c.all.mu.Unlock()
	}
	return c.Conn.Close()
}
