package syncactor

import "sync"

// Endings notifies watchers when a run finishes on this node. This is only a hint to poll again: the run may belong to
// any sync, and runs also finish on other nodes. The zero value is ready to use and safe for concurrent use.
type Endings struct {
	mu   sync.Mutex
	next chan struct{} // guarded by mu; nil if there are no waiters
}

// NextEnd returns a channel that is closed the next time any sync run finishes on this node.
func (e *Endings) NextEnd() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.next == nil {
		e.next = make(chan struct{})
	}
	return e.next
}

func (e *Endings) announce() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.next != nil {
		close(e.next)
		e.next = nil
	}
}
