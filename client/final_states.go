package client

import (
	"time"

	pb "godwit/protos/godwit/v1"
)

// maxFinalStates is the minimum number of ended transfers that a watch remembers. After a
// reconnect, a watch of all transfers may yield a final state again if more than twice that many
// transfers have ended since.
const maxFinalStates = 50_000

// finalState identifies one final state of a transfer. A transfer that is retried can reach a final
// state more than once.
type finalState struct {
	status pb.Transfer_Status
	at     time.Time
}

// finalStates are the latest final states by transfer. The zero value is empty.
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

// remove forgets a transfer that runs again.
func (e *finalStates) remove(id string) {
	delete(e.recent, id)
	delete(e.older, id)
}
