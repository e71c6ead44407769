package owner

import "sync"

// maxIdle is how many goroutines of a pool wait for work.
const maxIdle = 128

// Pool runs functions on goroutines that it reuses. A new goroutine would have to grow its stack
// for nearly every message about a transfer. A pool is an actor.Dispatcher. The zero value is ready;
// it must be closed.
type Pool struct {
	mu sync.Mutex // guards what follows
	// idle has the channel of each idle goroutine. The last one is used first: its stack is cached.
	idle   []chan func()
	closed bool
}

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
func (p *Pool) Schedule(work func()) {
	if p == nil {
		go work()
	} else if next := p.pop(); next != nil {
		next <- work
	} else {
		go p.run(work)
	}
}

// Throughput returns how many messages an actor handles before it yields the processor. The value
// is the actor library's default.
func (*Pool) Throughput() int { return 300 }

func (p *Pool) run(work func()) {
	next := make(chan func(), 1)
	for ; work != nil; work = <-next {
		work()
		if !p.push(next) {
			return
		}
	}
}

// push adds an idle goroutine; false if it is not needed.
func (p *Pool) push(next chan func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle) == maxIdle {
		return false
	}
	p.idle = append(p.idle, next)
	return true
}

// pop removes an idle goroutine; nil if there is none.
func (p *Pool) pop() (next chan func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		next = p.idle[last]
		p.idle = p.idle[:last]
	}
	return next
}
