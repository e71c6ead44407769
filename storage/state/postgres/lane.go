package postgres

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/puddle/v2"

	"godwit/internal/panics"
	"godwit/internal/retry"
)

const (
	// growDelay is how long requests queue before a lane grows, so that a few simultaneous requests open no connection.
	growDelay = 25 * time.Millisecond
	// shrinkInterval is how often a lane closes the connections that it has not needed.
	shrinkInterval = 3 * time.Second
)

// connector opens and closes connections of type C.
type connector[C any] struct {
	connect    func(context.Context) (C, error)
	disconnect func(C)
	// crowded reports whether the server is short of connections.
	crowded func(context.Context, C) (bool, error)
}

// lane is a queue of requests with its own connections. It keeps one connection, and has spare ones only while
// requests need them and the server is not crowded.
type lane[C any] struct {
	connector[C]
	conns *puddle.Pool[C]
	// permits has a token for each further request that may run now.
	permits chan struct{}
	// waiting counts the requests without a turn, and wanted signals a new one.
	waiting atomic.Int32
	wanted  chan struct{}
	stop    context.CancelFunc

	mu sync.Mutex
	// size is the number of turns, and peak the most that were in use since the last call of shrink.
	size, peak int
}

// spareKey marks the context of a connection that the lane can do without.
type spareKey struct{}

// newLane returns a lane of at most limit connections, which the caller must close.
func newLane[C any](c connector[C], limit int) (l *lane[C], err error) {
	l = &lane[C]{connector: c, permits: make(chan struct{}, limit), wanted: make(chan struct{}, 1)}
	l.conns, err = puddle.NewPool(&puddle.Config[C]{Constructor: l.open, Destructor: c.disconnect, MaxSize: int32(limit)})
	if err != nil {
		return nil, err
	}
	l.addPermit()
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	panics.Go(ctx, func() { l.resize(ctx) })
	return l, nil
}

func (l *lane[C]) close() {
	l.stop()
	l.conns.Close()
}

func (l *lane[C]) open(ctx context.Context) (C, error) {
	conn, err := l.connect(ctx)
	if err != nil || ctx.Value(spareKey{}) == nil {
		return conn, err
	}
	crowded, err := l.crowded(ctx, conn)
	if crowded {
		err = puddle.ErrNotAvailable
	}
	if err != nil {
		l.disconnect(conn)
	}
	return conn, err
}

// borrowed is a connection together with its turn.
type borrowed[C any] struct {
	*puddle.Resource[C]
	permits chan<- struct{}
}

// Release returns the connection to its lane.
func (b borrowed[C]) Release() {
	b.Resource.Release()
	b.permits <- struct{}{}
}

// Destroy closes the connection. The next request opens another.
func (b borrowed[C]) Destroy() {
	b.Resource.Destroy()
	b.permits <- struct{}{}
}

// acquire returns a connection. If the server has none left, the request waits for the lane's other connections.
func (l *lane[C]) acquire(ctx context.Context) (borrowed[C], error) {
	for {
		if err := l.awaitPermit(ctx); err != nil {
			return borrowed[C]{}, err
		}
		l.noteUse()
		conn, err := l.conns.Acquire(ctx)
		if err == nil {
			return borrowed[C]{conn, l.permits}, nil
		}
		if !isFull(err) || !l.dropPermit() {
			l.permits <- struct{}{}
			return borrowed[C]{}, err
		}
	}
}

func (l *lane[C]) awaitPermit(ctx context.Context) error {
	if l.tryPermit() {
		return nil
	}
	l.waiting.Add(1)
	defer l.waiting.Add(-1)
	select {
	case l.wanted <- struct{}{}:
	default:
	}
	select {
	case <-l.permits:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *lane[C]) tryPermit() bool {
	select {
	case <-l.permits:
		return true
	default:
		return false
	}
}

func (l *lane[C]) noteUse() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.peak = max(l.peak, l.size-len(l.permits))
}

func (l *lane[C]) addPermit() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.size++
	l.permits <- struct{}{}
}

// dropPermit removes the caller's turn from the lane, unless it is the only one.
func (l *lane[C]) dropPermit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.size == 1 {
		return false
	}
	l.size--
	return true
}

func (l *lane[C]) currentSize() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.size
}

// resize adapts the lane to its requests and to the server until ctx ends.
func (l *lane[C]) resize(ctx context.Context) {
	ticker := time.NewTicker(shrinkInterval)
	defer ticker.Stop()
	wanted := l.wanted
	for {
		select {
		case <-ctx.Done():
			return
		case <-wanted:
		case <-ticker.C:
			l.shrink()
			l.freeCapacity(ctx)
			wanted = l.wanted
		}
		if l.waiting.Load() > 0 && l.grow(ctx) != nil {
			wanted = nil // until the next tick; requests report their own errors
		}
	}
}

// grow opens one connection after another while requests wait.
func (l *lane[C]) grow(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, spareKey{}, true), requestTimeout)
	defer cancel()
	if err := retry.Sleep(ctx, growDelay); err != nil {
		return err
	}
	for l.waiting.Load() > 0 && l.currentSize() < cap(l.permits) {
		// A canceled request may have left the connection that was being opened for it.
		if l.surplus() <= 0 {
			if err := l.conns.CreateResource(ctx); err != nil {
				return err
			}
		}
		l.addPermit()
	}
	return nil
}

// surplus returns the number of connections minus the number of turns.
func (l *lane[C]) surplus() int { return int(l.conns.Stat().TotalResources()) - l.currentSize() }

// shrink closes the connections that were not needed since its last call.
func (l *lane[C]) shrink() {
	l.mu.Lock()
	for l.size > max(l.peak, 1) && l.tryPermit() {
		l.size--
	}
	l.peak = 0
	l.mu.Unlock()
	surplus := l.surplus()
	if surplus <= 0 {
		return
	}
	for i, conn := range l.conns.AcquireAllIdle() {
		if i < surplus {
			conn.Destroy()
		} else {
			conn.ReleaseUnused()
		}
	}
}

// freeCapacity closes a spare connection if the server is crowded, so that more nodes can start while this one is busy.
func (l *lane[C]) freeCapacity(ctx context.Context) {
	if l.currentSize() == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shrinkInterval)
	defer cancel()
	conn, err := l.acquire(ctx)
	if err != nil {
		return
	}
	switch crowded, err := l.crowded(ctx, conn.Value()); {
	case err != nil:
		conn.Destroy()
	case crowded && l.dropPermit():
		closing := conn.Value()
		conn.Hijack() // unlike Destroy, this leaves no surplus for grow to find
		l.disconnect(closing)
	default:
		conn.Release()
	}
}
