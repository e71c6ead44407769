package syncactor

import "sync"

// Endings tells watchers that a run has ended on this node. That is only a hint to look again: it may
// concern any sync, and runs also end on other nodes. The zero value is ready for concurrent use.
type Endings struct {
	mu   sync.Mutex
	next chan struct{} // guarded by mu; nil while nobody waits
}

// NextEnd returns a channel that is closed when the next run of any sync ends on this node.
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
