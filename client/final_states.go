package client

import (
	"time"

	pb "godwit/protos/godwit/v1"
)

// maxFinalStates is the size of one generation of finalStates, so a watch remembers at least this many finished
// transfers. After a reconnect, a watch of all transfers may repeat a final state if more than twice as many transfers
// finished in the meantime.
const maxFinalStates = 50_000

// finalState identifies one final state of a transfer. A transfer that is retried can reach a final
// state more than once.
type finalState struct {
	status pb.Transfer_Status
	at     time.Time
}

// finalStates caches the latest final state of each transfer. The zero value is an empty cache.
type finalStates struct{ recent, older map[string]finalState }

// add stores the final state of a transfer, and reports whether it is new.
func (e *finalStates) add(t *pb.Transfer) bool {
	id := t.GetId()
	now := finalState{status: t.GetStatus()}
	if t.GetFinishTime() != nil {
		now.at = t.GetFinishTime().AsTime()
	}
	before, known := e.recent[id]
	if !known {
		before, known = e.older[id]
	}
	if known && before == now {
		return false
	}
	if e.recent == nil || len(e.recent) >= maxFinalStates {
		e.older = e.recent
		e.recent = make(map[string]finalState)
	}
	e.recent[id] = now
	return true
}

// remove deletes the entry for a transfer that is running again.
func (e *finalStates) remove(id string) {
	delete(e.recent, id)
	delete(e.older, id)
}
