package apigate

import (
	"context"
	"sync"

	"godwit/internal/caller"
	"godwit/transfer/errcode"
)

// The maximum numbers of open watches on a node. A namespace gets less than half, so it cannot lock out the others.
const (
	maxWatchers          = 5000
	maxNamespaceWatchers = 2000
)

// Watchers limits the calls that stay open to report changes. The zero value is ready for concurrent use.
type Watchers struct {
	mu          sync.Mutex
	total       int
	byNamespace map[string]int
}

// Add counts a watch in the caller's namespace until done is called. Its error is temporary, so clients try again, on
// another node if they know one.
func (w *Watchers) Add(ctx context.Context) (done func(), e *errcode.Error) {
	ns := caller.Namespace(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.byNamespace[ns] >= maxNamespaceWatchers:
		return nil, errcode.Errorf(errcode.Overloaded, "too many open watches in this namespace (maximum %d per node); watch several transfers in one call", maxNamespaceWatchers)
	case w.total >= maxWatchers:
		return nil, errcode.Errorf(errcode.Overloaded, "too many open watches on this node (maximum %d); try again later", maxWatchers)
	case w.byNamespace == nil:
		w.byNamespace = map[string]int{}
	}
	w.total++
	w.byNamespace[ns]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.total--
		w.byNamespace[ns]--
		if w.byNamespace[ns] == 0 {
			delete(w.byNamespace, ns)
		}
	}, nil
}
