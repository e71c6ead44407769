package watch

import (
	"sync"

	"godwit/actors/record"
	"godwit/transfer"
)

// maxJustQueued is the maximum number of transfers in a justQueued set.
const maxJustQueued = 1 << 14

// justQueued is the set of recently created transfers that have had no update since their creation. A watch that skips
// queued transfers does not have to read them. The zero value is empty and safe for concurrent use.
type justQueued struct {
	mu  sync.Mutex
	ids map[string]struct{}
}

// update adds a transfer to the set if it is newly queued and can run without an attached client, and removes it
// otherwise. It must be called before the view is published, so that a watch that misses the view still reads the
// transfer.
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
