package owner

import "sync"

// maxIdle is the maximum number of idle goroutines in a pool. A single call may write 256 records concurrently.
const maxIdle = 512

// Pool is a goroutine pool. Without it, nearly every message about a transfer would start a goroutine that has to grow
// its stack. Pool implements actor.Dispatcher. The zero value is ready to use, and must be closed.
type Pool struct {
	mu sync.Mutex // guards the fields below
	// idle holds each idle goroutine's channel. It is used in LIFO order, since the most recently used stack is still
	// cached.
	idle   []chan workItem
	closed bool
}

// workItem is a job for a pool goroutine, which calls work and then finish. The goroutine is returned to the pool
// between the two calls, so finish must not block. This way, if finish sends a message to an actor, the pool can run
// that actor on the same goroutine instead of waking another one.
type workItem interface {
	work()
	finish()
}

// workFunc is a workItem whose finish method does nothing.
type workFunc func()

func (f workFunc) work() { f() }

func (workFunc) finish() {}

// Close stops the idle goroutines. Functions scheduled later still run, each on a new goroutine.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, next := range p.idle {
		close(next)
	}
	p.idle = nil
	p.closed = true
}

// Schedule runs work immediately on an idle goroutine. If there is none, or p is nil, it starts a new goroutine.
func (p *Pool) Schedule(work func()) { p.start(workFunc(work)) }

func (p *Pool) start(t workItem) {
	if next := p.pop(); next != nil {
		next <- t
	} else {
		go p.run(t)
	}
}

// Throughput returns how many messages an actor handles before it yields the processor. The value
// is the actor library's default.
func (*Pool) Throughput() int { return 300 }

func (p *Pool) run(t workItem) {
	next := make(chan workItem, 1)
	for ; t != nil; t = <-next {
		t.work()
		needed := p.push(next)
		t.finish()
		if !needed {
			return
		}
	}
}

// push adds a goroutine to the idle list. It returns false if the goroutine should exit instead.
func (p *Pool) push(next chan workItem) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle) == maxIdle {
		return false
	}
	p.idle = append(p.idle, next)
	return true
}

// pop takes a goroutine from the idle list, or returns nil if there is none.
func (p *Pool) pop() (next chan workItem) {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		next = p.idle[last]
		p.idle = p.idle[:last]
	}
	return next
}
