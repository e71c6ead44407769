package scope

import "sync/atomic"

// maxIdle is how many goroutines of a pool wait for work.
const maxIdle = 128

// Pool runs functions on goroutines that it reuses. A new goroutine would have to grow its stack
// for nearly every message about a transfer. A pool is an actor.Dispatcher.
type Pool struct {
	next   chan func()
	idle   atomic.Int32
	closed chan struct{}
}

// NewPool returns a pool, which must be closed.
func NewPool() *Pool { return &Pool{next: make(chan func()), closed: make(chan struct{})} }

// Close ends the idle goroutines. Later functions still run, each on a new goroutine.
func (p *Pool) Close() { close(p.closed) }

// Schedule runs work at once, on a new goroutine if none is idle or if the pool is nil.
func (p *Pool) Schedule(work func()) {
	if p == nil {
		go work()
		return
	}
	select {
	case p.next <- work:
	default:
		go p.run(work)
	}
}

// Throughput returns after how many messages an actor yields the processor: the library's default.
func (*Pool) Throughput() int { return 300 }

func (p *Pool) run(work func()) {
	for ; work != nil; work = p.await() {
		work()
	}
}

// await returns the next function, nil if the goroutine is not needed.
func (p *Pool) await() func() {
	defer p.idle.Add(-1)
	if p.idle.Add(1) > maxIdle {
		return nil
	}
	select {
	case work := <-p.next:
		return work
	case <-p.closed:
		return nil
	}
}
