package watch

import (
	"sort"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/parts"
)

// leaderState is a snapshot of the leading transfer's record.
type leaderState struct {
	*transfer.State
	store backend.PartWriter
	parts []parts.Part
}

func newLeaderState(s *transfer.State, store backend.PartWriter) *leaderState {
	return &leaderState{State: s, store: store, parts: s.Gen.Ledger.Parts()}
}

// part returns the part that contains the given offset, and reports whether it can be copied. The last part can be
// copied only after the leading transfer has completed, because until then its checksum may turn out to be wrong.
func (v *leaderState) part(at int64) (parts.Part, bool) {
	i := sort.Search(len(v.parts), func(i int) bool { return v.parts[i].Offset+v.parts[i].Size > at })
	if i == len(v.parts) || v.parts[i].Offset > at {
		return parts.Part{}, false
	}
	part := v.parts[i]
	return part, v.completed() || (part.Offset+part.Size < v.Gen.Plan.Size && !v.store.Limits().Buffered)
}

func (v *leaderState) completed() bool { return v.Phase == transfer.PhaseCompleted }

// progress is a comparable value that changes whenever the leader makes progress.
type progress struct {
	phase transfer.Phase
	bytes int64
}

func (v *leaderState) progress() progress {
	if v == nil {
		return progress{}
	}
	return progress{v.Phase, v.Gen.Ledger.Bytes()}
}
