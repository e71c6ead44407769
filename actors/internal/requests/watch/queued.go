package watch

import (
	"sync"

	"godwit/actors/record"
	"godwit/transfer"
)

// maxJustQueued bounds a justQueued.
const maxJustQueued = 1 << 14

// justQueued has the ids of recent transfers of which nothing but their creation was published. A watch that
// skips queued transfers need not read them. The zero value is empty, and safe for concurrent use.
type justQueued struct {
	mu  sync.Mutex
	ids map[string]struct{}
}

// update must precede the publication of a snapshot, so that a watch that has missed the snapshot reads
// the transfer.
func (q *justQueued) update(id string, s *record.View) {
	st := &s.State
	isNew := s.Sequence == 1 && st.Phase == transfer.PhaseQueued && st.Attempts == 0 && st.Err == nil
	q.mu.Lock()
	defer q.mu.Unlock()
	if !isNew || st.Spec.WhileAttached {
		delete(q.ids, id)
		return
	}
	if q.ids == nil || len(q.ids) >= maxJustQueued {
		q.ids = map[string]struct{}{}
	}
	q.ids[id] = struct{}{}
}

func (q *justQueued) remove(id string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.ids, id)
}

func (q *justQueued) has(id string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	_, ok := q.ids[id]
	return ok
}
