package cluster

import (
	"context"
	"errors"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"godwit/internal/retry"
)

// Timeouts and delays used by the watcher.
const (
	// secondLook is the delay before redialing a port after the first refused connection, in case the listener is just
	// being replaced.
	secondLook = 50 * time.Millisecond
	// dialTimeout is the time limit for one connection attempt.
	dialTimeout = time.Second
	// Failed attempts are retried with a backoff that grows from minPause to maxPause.
	minPause = 250 * time.Millisecond
	maxPause = 2 * time.Second
	// steadyAfter is how long a connection must stay up to be considered stable. A stable connection is redialed
	// immediately when it breaks; any other is treated as a failed attempt and retried after a backoff.
	steadyAfter = time.Second
)

// dialFunc connects to host:port.
type dialFunc func(ctx context.Context, addr string) (net.Conn, error)

// watcher keeps an idle connection to each member and reports its state. If the peer closes the connection and the port
// then refuses connections, the process probably exited.
type watcher struct {
	dial dialFunc
	// sameInstance checks that the process listening at an instance's gossip address has not been replaced, for example
	// by a restart. It blocks for at most a few gossip probes.
	sameInstance func(instance) bool
	// changed is called whenever the state of a connection changes.
	changed func()

	mu      sync.Mutex
	watched map[connKey]*watchedConn
	seen    map[connKey]connState
	wg      sync.WaitGroup
}

// watchedConn holds the watcher's connection state for a single node process.
type watchedConn struct {
	stop context.CancelFunc
	// hangUp closes the open connection, if any.
	hangUp context.CancelFunc
	// dead is set if gossip has declared the instance dead.
	dead bool
}

func newWatcher(dial dialFunc, sameInstance func(instance) bool, changed func()) *watcher {
	return &watcher{
		dial:         dial,
		sameInstance: sameInstance,
		changed:      changed,
		watched:      make(map[connKey]*watchedConn),
		seen:         make(map[connKey]connState),
	}
}

// watch updates the set of node instances to monitor. They are monitored until ctx is done. When gossip declares an
// instance dead, watch reconnects to it, because the old connection may stay open for minutes if the host is down.
func (w *watcher) watch(ctx context.Context, lives []instance) {
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted := make(map[connKey]bool)
	for _, l := range lives {
		if l.meta.RemoteAddr == "" {
			continue
		}
		key := l.key()
		dead := l.gossip == gossipDead
		wanted[key] = true
		if known := w.watched[key]; known != nil {
			if dead && !known.dead {
				known.hangUp()
			}
			known.dead = dead
			continue
		}
		looking, stop := context.WithCancel(ctx)
		w.watched[key] = &watchedConn{stop: stop, hangUp: func() {}, dead: dead}
		w.wg.Go(func() { w.watchInstance(looking, l) })
	}
	for key, known := range w.watched {
		if !wanted[key] {
			known.stop()
			delete(w.watched, key)
			delete(w.seen, key)
		}
	}
}

// states returns a copy of the observed states.
func (w *watcher) states() map[connKey]connState {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.seen)
}

func (w *watcher) state(key connKey) connState {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen[key]
}

// wait waits for all monitoring goroutines, which exit when their contexts are done.
func (w *watcher) wait() { w.wg.Wait() }

// setState records an observed state. Once a process is known to have exited, only a successful connection changes its
// state.
func (w *watcher) setState(key connKey, s connState) {
	w.mu.Lock()
	before := w.seen[key]
	if w.watched[key] == nil || before == s || (before == refused && s == unreachable) {
		w.mu.Unlock()
		return
	}
	w.seen[key] = s
	w.mu.Unlock()
	w.changed()
}

// watchInstance monitors one instance until ctx is done.
func (w *watcher) watchInstance(ctx context.Context, l instance) {
	var waits backoff
	refusals := 0
	met := false
	for ctx.Err() == nil {
		conn, err := w.connect(ctx, l.meta.RemoteAddr)
		switch {
		case err == nil:
			refusals = 0
			lasted := w.holdConn(ctx, l, conn)
			met = met || w.state(l.key()) == connected
			if lasted {
				waits = backoff{}
				continue
			}
		case ctx.Err() != nil: // the dial was canceled
		case !errors.Is(err, syscall.ECONNREFUSED):
			refusals = 0
			w.setState(l.key(), unreachable)
		case refusals == 0:
			refusals++
			_ = retry.Sleep(ctx, secondLook)
			continue
		case !met:
			// This node has never seen the port open. The address may be wrong, or a firewall may
			// reject the connections.
			w.setState(l.key(), unreachable)
		default:
			w.setState(l.key(), refused)
		}
		_ = retry.Sleep(ctx, waits.next())
	}
}

// holdConn marks the node instance as connected, blocks until the connection breaks, and reports whether it stayed up
// for at least steadyAfter. If the port previously refused a connection, the node may have restarted since, so holdConn
// first pings it to verify that it is the same instance.
func (w *watcher) holdConn(ctx context.Context, l instance, conn net.Conn) (lasted bool) {
	defer conn.Close()
	if w.state(l.key()) == refused && !w.sameInstance(l) {
		return false
	}
	w.setState(l.key(), connected)
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	w.mu.Lock()
	if known := w.watched[l.key()]; known != nil {
		known.hangUp = hangUp
	}
	w.mu.Unlock()
	began := time.Now()
	if err := readUntilClosed(ctx, conn); errors.Is(err, syscall.ETIMEDOUT) {
		// The host stopped responding. Report that immediately, because waiting for a dial to fail would take another
		// second.
		w.setState(l.key(), unreachable)
	}
	return time.Since(began) >= steadyAfter
}

// backoff computes the delay between failed connection attempts. The first delay is secondLook and the second is
// minPause, which then doubles up to maxPause.
type backoff struct {
	last time.Duration
}

func (p *backoff) next() time.Duration {
	switch {
	case p.last == 0:
		p.last = secondLook
	case p.last < minPause:
		p.last = minPause
	default:
		p.last = min(2*p.last, maxPause)
	}
	return p.last
}

func (w *watcher) connect(ctx context.Context, addr string) (net.Conn, error) {
	ctx, stop := context.WithTimeout(ctx, dialTimeout)
	defer stop()
	return w.dial(ctx, addr)
}

// readUntilClosed discards data from a connection until it breaks or ctx is done, and returns the read error.
func readUntilClosed(ctx context.Context, conn net.Conn) error {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	ignored := make([]byte, 512)
	for {
		if _, err := conn.Read(ignored); err != nil {
			return err
		}
	}
}
