package cluster

import (
	"context"
	"errors"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"
)

// Times of the watcher.
const (
	// secondLook is how long after a first refusal the port is tried again: one
	// may hit a listener that is just being replaced.
	secondLook = 50 * time.Millisecond
	// dialTimeout bounds one attempt.
	dialTimeout = time.Second
	// Attempts that fail are repeated after minPause and then ever more rarely,
	// at least every maxPause.
	minPause = 250 * time.Millisecond
	maxPause = 2 * time.Second
	// steadyAfter is how long a connection lasts that is worth dialling again at
	// once; one that ends sooner waits like a failed attempt.
	steadyAfter = time.Second
)

// dialFunc connects to host:port.
type dialFunc func(ctx context.Context, addr string) (net.Conn, error)

// watcher holds a connection to each member and says what became of it. While it
// stands nothing is sent: the far end closing it is news, and a port that then
// refuses connections suggests that the process has ended.
type watcher struct {
	dial dialFunc
	// sameInstance asks whether the process that is reached at an instance's gossip
	// address is that instance; it waits no longer than some probes take.
	sameInstance func(instance) bool
	// changed is called after a state changed.
	changed func()

	mu      sync.Mutex
	watched map[connKey]*watchedConn
	seen    map[connKey]connState
	wg      sync.WaitGroup
}

// watchedConn is what goes on for one instance.
type watchedConn struct {
	stop context.CancelFunc
	// hangUp ends the connection that stands, if one does.
	hangUp context.CancelFunc
	// dead is whether gossip has given the instance up.
	dead bool
}

func newWatcher(dial dialFunc, sameInstance func(instance) bool, changed func()) *watcher {
	return &watcher{
		dial: dial, sameInstance: sameInstance, changed: changed,
		watched: make(map[connKey]*watchedConn),
		seen:    make(map[connKey]connState),
	}
}

// watch makes the given instances the ones that are watched, until ctx ends. The
// connection to one that gossip has given up is replaced: if the host has gone,
// the old one may stand for minutes.
func (w *watcher) watch(ctx context.Context, lives []instance) {
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted := make(map[connKey]bool)
	for _, l := range lives {
		if l.meta.RemoteAddr == "" {
			continue
		}
		key, dead := l.key(), l.gossip == gossipDead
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

// states returns a copy of what has been seen.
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

// wait returns when all watching has ended, after the contexts have.
func (w *watcher) wait() { w.wg.Wait() }

// setState keeps what was seen. That a process has ended stays true until it shows
// that it has not, so that only a connection revokes it.
func (w *watcher) setState(key connKey, s connState) {
	w.mu.Lock()
	before := w.seen[key]
	if w.watched[key] == nil || before == s || before == refused && s == unreachable {
		w.mu.Unlock()
		return
	}
	w.seen[key] = s
	w.mu.Unlock()
	w.changed()
}

// watchInstance watches one instance until ctx ends.
func (w *watcher) watchInstance(ctx context.Context, l instance) {
	var waits backoff
	refusals, met := 0, false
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
		case ctx.Err() != nil: // we broke it off ourselves
		case !errors.Is(err, syscall.ECONNREFUSED):
			refusals = 0
			w.setState(l.key(), unreachable)
		case refusals == 0:
			refusals++
			sleep(ctx, secondLook)
			continue
		case !met:
			// The port was never open for this node: the address may be wrong, or a firewall rejects.
			w.setState(l.key(), unreachable)
		default:
			w.setState(l.key(), refused)
		}
		sleep(ctx, waits.next())
	}
}

// holdConn notes that a connection stands, holds it until it breaks, and tells
// whether it lasted. After a refusal the port may be open for another instance of
// the node, which says nothing of this one.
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
		// The host is silent. To dial it in vain would take another second.
		w.setState(l.key(), unreachable)
	}
	return time.Since(began) >= steadyAfter
}

// backoff is the waiting between attempts that fail: secondLook, minPause, then
// twice as long each time up to maxPause.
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

// readUntilClosed reads from a connection until it breaks or ctx ends, and returns why it
// broke. What the far end says is of no interest.
func readUntilClosed(ctx context.Context, conn net.Conn) error {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	ignored := make([]byte, 512)
	for {
		if _, err := conn.Read(ignored); err != nil {
			return err
		}
	}
}

// sleep waits, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
