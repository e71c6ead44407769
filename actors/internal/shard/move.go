package shard

import (
	"slices"

	"godwit/transfer"
)

type (
	// MayMove asks whether a shard can move to another node now. The response is Movable.
	MayMove struct {
		Shard int
		// Resumable are the running transfers that may be interrupted.
		Resumable []string
	}
	// Movable is the response to MayMove.
	Movable bool
)

// mayMove reports whether a move would interrupt nothing but the given transfers: no delivery of a
// task, no group, and no transfer that is being published without a slot. No new record may be in
// the middle of being written either, because the interrupted transfers would wait for that write.
func (s *shard) mayMove(resumable []string) Movable {
	for _, r := range s.entities {
		if r.pid != nil {
			return false
		}
	}
	for id, t := range s.transfers {
		if t.writing || t.pid != nil && t.entry.Phase() != transfer.PhaseQueued && !slices.Contains(resumable, id) {
			return false
		}
	}
	return Movable(!s.leaving)
}
