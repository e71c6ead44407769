package client

import (
	"time"

	pb "godwit/protos/godwit/v1"
)

// maxFinalStates is the number of finished transfers that a watch is guaranteed to remember; it may remember up to
// twice as many. After reconnecting, a watch of all transfers may yield a final state again if more than twice this
// number finished in the meantime.
const maxFinalStates = 50_000

// finalState identifies one occasion on which a transfer finished. A transfer that is retried can finish more than
// once.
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

// remove forgets the final state of a transfer that has been retried and is running again.
func (e *finalStates) remove(id string) {
	delete(e.recent, id)
	delete(e.older, id)
}
