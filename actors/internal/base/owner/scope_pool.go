package owner

import "sync"

// maxIdle is how many goroutines of a pool wait for work. One call may write 256 records at a time.
const maxIdle = 512

// Pool runs functions on goroutines that it reuses. A new goroutine would have to grow its stack
// for nearly every message about a transfer. A pool is an actor.Dispatcher. The zero value is ready;
// it must be closed.
type Pool struct {
	mu sync.Mutex // guards what follows
	// idle has the channel of each idle goroutine. The last one is used first: its stack is cached.
	idle   []chan workItem
	closed bool
}

// workItem is the work of a goroutine. The goroutine already counts as idle when it calls finish, so finish must not
// block. If finish sends a message to an actor, the same goroutine runs that actor next, and no other has to be woken.
type workItem interface {
	work()
	finish()
}

// workFunc is a workItem without a last step.
type workFunc func()

func (f workFunc) work() { f() }

func (workFunc) finish() {}

// Close ends the idle goroutines. Later functions still run, each on a new goroutine.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, next := range p.idle {
		close(next)
	}
	p.idle = nil
	p.closed = true
}

// Schedule runs work immediately on an idle goroutine of the pool. If there is none, or the pool is
// nil, Schedule starts a new goroutine.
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

// push adds an idle goroutine; false if it is not needed.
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

// pop removes an idle goroutine; nil if there is none.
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
