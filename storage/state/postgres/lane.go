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
	// growDelay is how long requests must wait before the pool grows, so that a short burst does not open new
	// connections.
	growDelay = 25 * time.Millisecond
	// shrinkInterval is how often a pool closes its unused connections.
	shrinkInterval = 3 * time.Second
)

// connector opens and closes connections of type C.
type connector[C any] struct {
	// connect opens a connection. A spare one is optional, because it only adds capacity to the pool.
	connect    func(ctx context.Context, spare bool) (C, error)
	disconnect func(C)
	// crowded reports whether the server is short of connections.
	crowded func(context.Context, C) (bool, error)
}

// lane is a request queue with its own connection pool. It always keeps one connection, and opens more only while
// requests need them and the server has enough to spare.
type lane[C any] struct {
	connector[C]
	conns *puddle.Pool[C]
	// permits is a semaphore that limits concurrent requests.
	permits chan struct{}
	// waiting is the number of requests waiting for a permit. wanted is signaled when a request starts waiting.
	waiting atomic.Int32
	wanted  chan struct{}
	stop    context.CancelFunc

	mu sync.Mutex
	// size is the total number of permits, and peak is the highest number in use since the pool last shrank.
	size, peak int
}

// newLane returns a lane that opens at most limit connections. The caller must close it.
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
	spare := ctx.Value(purposeKey{}) == forGrowth
	conn, err := l.connect(ctx, spare)
	if err != nil || !spare {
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

// borrowed is a connection acquired from the pool, along with its semaphore permit.
type borrowed[C any] struct {
	*puddle.Resource[C]
	permits chan<- struct{}
}

// Release returns the connection to its pool.
func (b borrowed[C]) Release() {
	b.Resource.Release()
	b.permits <- struct{}{}
}

// Destroy closes the connection. The next request opens another.
func (b borrowed[C]) Destroy() {
	b.Resource.Destroy()
	b.permits <- struct{}{}
}

// acquire returns a connection. If the server is at its connection limit, it waits for one of the pool's existing
// connections.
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

// dropPermit shrinks the pool by discarding the caller's permit, unless it is the last one.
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

// resize adjusts the pool size to demand and server capacity until ctx is done.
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

// grow opens connections one at a time while requests are waiting.
func (l *lane[C]) grow(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(withPurpose(ctx, forGrowth), requestTimeout)
	defer cancel()
	if err := retry.Sleep(ctx, growDelay); err != nil {
		return err
	}
	for l.waiting.Load() > 0 && l.currentSize() < cap(l.permits) {
		// Open a connection only if there is no unused one. A request that was canceled while connecting may have left
		// one behind.
		if l.surplus() <= 0 {
			if err := l.conns.CreateResource(ctx); err != nil {
				return err
			}
		}
		l.addPermit()
	}
	return nil
}

// surplus returns how many open connections the pool has beyond the number of requests that it currently allows at a
// time.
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

// freeCapacity closes a spare connection if the server is short of connections, so that more nodes can start while this
// one is busy.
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
