package fetch

import (
	"context"
	"sync"
	"sync/atomic"

	"golang.org/x/time/rate"

	"godwit/internal/hostgate"
	"godwit/internal/outflow"
	"godwit/storage/backend"
)

// Run represents one uninterrupted period during which a transfer is active. Stop cancels the run's context, and Wait
// returns once all its goroutines have finished.
type Run struct {
	ctx    context.Context
	cancel context.CancelFunc
	// Outflow counts the content bytes sent by the run's requests.
	Outflow outflow.Meter
	// Job identifies the transfer to the host limiters that its requests go through.
	Job hostgate.Job
	// shortcuts is passed to each request; see [backend.Request.Shortcuts].
	shortcuts sync.Map

	mu      sync.Mutex // guards the fields up to the next blank line
	stopped bool
	kept    *backend.Response
	// working counts running goroutines, and idle is closed when it drops to zero. Goroutines may start during Wait,
	// which a sync.WaitGroup does not allow.
	working int
	idle    chan struct{}
	// connected is the number of open connections. closed, if not nil, is called once that number is within the run's
	// connection limit.
	connected int
	closed    func()
	recent    RecentSamples

	// These fields count the bytes received or sent. wire is the count since the last call to TakeOnWire. flight is the
	// number of bytes not yet stored or confirmed by the server. ever is the total for the run.
	wire, flight, ever atomic.Int64
	// atSource, atLimiter and onPath count the connections that are blocked on the source, the rate limiter and the
	// network path, respectively.
	atSource, atLimiter, onPath atomic.Int32
	// latency is how long the last request waited for its response.
	latency atomic.Int64
	// share is the maximum number of connections that the transfer may open, or 0 for no limit.
	share atomic.Int32
	// finishing is set while in-flight parts are being completed. No new parts are started.
	finishing atomic.Bool

	// limiter is nil until a rate limit is first set.
	limiter atomic.Pointer[limiter]
	// path is the rate-limited network path, or nil if there is none.
	path Path
	// permit blocks until the node is allowed to transfer data. It is nil if there is no such restriction.
	permit func(context.Context) error
}

// limiter is the rate limit of a run.
type limiter struct {
	*rate.Limiter
	// mutex makes connections wait for the rate limiter one at a time. A connection whose data a reader is waiting for
	// bypasses it, and so gets ahead of the others.
	mutex chan struct{}
}

// Path is a network path that several runs share.
type Path interface {
	// Wait accounts for n bytes and blocks until more may be transferred. It fails only when ctx is done.
	Wait(ctx context.Context, n int) error
	// ChunkSize returns how many of n bytes to transfer at once.
	ChunkSize(n int) int
	// Limited reports whether a rate limit applies.
	Limited() bool
}

// minBurst is the minimum burst size of the rate limiter. It is small because a new limit does not affect reads that
// are already waiting.
const minBurst = 4 << 10

// restShare is the factor by which chunks are made smaller when no reader is waiting for them. Under a rate limit, this
// leaves nearly all of the bandwidth to the data that a reader does need.
const restShare = 8

// NewRun returns a run whose context is derived from parent.
func NewRun(parent context.Context) *Run {
	r := &Run{}
	r.ctx, r.cancel = context.WithCancel(hostgate.WithJob(outflow.WithMeter(parent, &r.Outflow), &r.Job))
	return r
}

// Context returns the run's context.
func (r *Run) Context() context.Context { return r.ctx }

// Begin registers a goroutine with the run. Wait blocks until that goroutine calls Done.
func (r *Run) Begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.working++
}

// Done reports that a goroutine registered with Begin has finished.
func (r *Run) Done() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.working--
	if r.working == 0 && r.idle != nil {
		close(r.idle)
		r.idle = nil
	}
}

// Keep saves an open response for the next fetcher to use. If the run was stopped, it closes the response and returns
// false.
func (r *Run) Keep(resp *backend.Response) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped {
		_ = resp.Body.Close()
		return false
	}
	if r.kept != nil {
		_ = r.kept.Body.Close()
	}
	r.kept = resp
	return true
}

// Take removes and returns the response saved by Keep, or nil if there is none.
func (r *Run) Take() *backend.Response {
	r.mu.Lock()
	defer r.mu.Unlock()
	resp := r.kept
	r.kept = nil
	return resp
}

// opensOnce reports whether the response saved by Keep is for a file that can be opened only once.
func (r *Run) opensOnce() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.kept != nil && r.kept.OpenOnce
}

// Stop stops the run without waiting.
func (r *Run) Stop() {
	r.cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	if r.kept != nil {
		_ = r.kept.Body.Close()
		r.kept = nil
	}
}

// Finish prevents new parts from starting. Parts in flight are stored as they are if the store can resume partial
// parts, and are completed first otherwise. Wait returns once they are stored.
func (r *Run) Finish() { r.finishing.Store(true) }

// Finishing reports whether Finish was called, in which case nothing new may start.
func (r *Run) Finishing() bool { return r.finishing.Load() }

// Sent records n sent bytes and waits for the rate limiter. It fails only when the run is stopped.
func (r *Run) Sent(n int) error {
	r.wire.Add(int64(n))
	r.ever.Add(int64(n))
	r.flight.Add(int64(n))
	return r.wait(n, true, nil)
}

// ChunkSize returns how many of n bytes to send at once to keep the rate smooth.
func (r *Run) ChunkSize(n int) int { return r.step(n, true) }

// step returns how many of n bytes to transfer at once under the rate limits. wanted means that a reader is waiting for
// the bytes. Other data moves in smaller chunks, so that it does not hold up such a reader.
func (r *Run) step(n int, wanted bool) int {
	if r.path != nil {
		n = r.path.ChunkSize(n)
	}
	if !r.limited() {
		return n
	}
	most := r.limiter.Load().Burst()
	if !wanted {
		most = max(most/restShare, minBurst)
	}
	return min(n, most)
}

// Through sets the network path. It must be called before any data is transferred.
func (r *Run) Through(p Path) { r.path = p }

// Require installs a check, such as whether the node still holds its lease, that must pass before each chunk is
// transferred. If permit returns an error, the chunk blocks until the run is stopped. Require must be called before any
// data is transferred.
func (r *Run) Require(permit func(context.Context) error) { r.permit = permit }

// RemoveInFlight subtracts n from the in-flight byte count.
func (r *Run) RemoveInFlight(n int64) {
	if left := r.flight.Add(-n); left < 0 {
		r.flight.Add(-left)
	}
}

// Connections returns the maximum number of connections that the transfer may open, or 0 for no limit.
func (r *Run) Connections() int { return int(r.share.Load()) }

// HasRoom reports whether n additional connections could speed up the run. most is its connection limit, or 0.
func (r *Run) HasRoom(n, most int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	fits := most == 0 || max(r.connected, 1)+n <= most
	return !r.Limited() && fits
}

// Ended reports whether all of the run's goroutines have finished.
func (r *Run) Ended() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.working == 0
}

// Wait blocks until all goroutines of a stopped or finishing run have returned.
func (r *Run) Wait() {
	r.mu.Lock()
	if r.working == 0 {
		r.mu.Unlock()
		return
	}
	if r.idle == nil {
		r.idle = make(chan struct{})
	}
	idle := r.idle
	r.mu.Unlock()
	<-idle
}

// TakeOnWire returns the number of bytes transferred since the last call.
func (r *Run) TakeOnWire() int64 { return r.wire.Swap(0) }

// total returns the number of bytes transferred in this run.
func (r *Run) total() int64 { return r.ever.Load() }

func (r *Run) limited() bool {
	l := r.limiter.Load()
	return l != nil && l.Limit() != rate.Inf
}

// Limited reports whether the run or its network path has a rate limit.
func (r *Run) Limited() bool { return r.limited() || (r.path != nil && r.path.Limited()) }

// OnWire is like TakeOnWire, but does not reset the count.
func (r *Run) OnWire() int64 { return r.wire.Load() }

// InFlight returns the number of bytes that are not stored or confirmed yet.
func (r *Run) InFlight() int64 { return r.flight.Load() }

// Share sets the run's connection limit. If closed is not nil, it is called once any connections above the new limit
// have been closed, unless the limit changes again first.
func (r *Run) Share(connections int, closed func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.share.Store(int32(connections))
	r.closed = closed
	r.checkShare()
}

// Connected records the number of open connections. Because the limit may change at any time, callers must count a new
// connection here before checking the limit with [Run.Connections].
func (r *Run) Connected(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.connected = n
	r.checkShare()
}

func (r *Run) checkShare() {
	if r.closed != nil && r.connected <= r.Connections() {
		r.closed()
		r.closed = nil
	}
}

// wait blocks until the rate limits and the permit allow n bytes to be transferred. wanted means that a reader is
// waiting for the data, which gives it priority; a signal on hurry, which may be nil, has the same effect. wait fails
// only when the run is stopped.
func (r *Run) wait(n int, wanted bool, hurry <-chan struct{}) error {
	err := r.awaitLimits(n, wanted, hurry)
	if err == nil && r.permit != nil && r.permit(r.ctx) != nil {
		<-r.ctx.Done()
		return r.ctx.Err()
	}
	return err
}

func (r *Run) awaitLimits(n int, wanted bool, hurry <-chan struct{}) error {
	if r.path != nil {
		r.onPath.Add(1)
		err := r.path.Wait(r.ctx, n)
		r.onPath.Add(-1)
		if err != nil {
			return err
		}
	}
	if !r.limited() {
		return nil
	}
	l := r.limiter.Load()
	r.atLimiter.Add(1)
	defer r.atLimiter.Add(-1)
	for n > 0 && r.limited() {
		locked := false
		if !wanted {
			select {
			case l.mutex <- struct{}{}:
				locked = true
			case <-hurry:
				wanted = true
			case <-r.ctx.Done():
				return r.ctx.Err()
			}
		}
		some := r.step(n, wanted)
		err := l.WaitN(r.ctx, some)
		if locked {
			<-l.mutex
		}
		if err == nil {
			n -= some
		} else if r.ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// Limit sets the rate in bytes per second; 0 means no limit. Only one goroutine may call it.
func (r *Run) Limit(bytesPerSecond int64) {
	l := r.limiter.Load()
	if bytesPerSecond <= 0 {
		if l != nil {
			l.SetLimit(rate.Inf)
		}
		return
	}
	if l == nil {
		l = &limiter{rate.NewLimiter(rate.Inf, minBurst), make(chan struct{}, 1)}
		r.limiter.Store(l)
	}
	l.SetLimit(rate.Limit(bytesPerSecond))
	l.SetBurst(int(max(minBurst, min(bytesPerSecond/10, 1<<20))))
}
