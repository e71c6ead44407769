package transferactor

import (
	"time"

	"godwit/actors/internal/sharding/index"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// PermitWanted requests a turn for a member of a transfer group.
type PermitWanted struct {
	ID        string
	NotBefore time.Time
	Started   bool
}

// PermitRevoked makes a transfer wait for its turn again.
type PermitRevoked struct{}

// Changed reports a change of a transfer with its new index entry, which the shard may modify. If the transfer has
// finished, that is already persisted.
type Changed struct{ Entry *index.Entry }

// RunEnded reports that a record that said RUNNING was replaced, in a store that can lose that write.
type RunEnded struct{ ID string }

// Idle reports that the transfer has nothing to do, and names the last request that its actor has
// seen. The actor may be stopped if no request was sent since.
type Idle struct {
	ID       string
	LastSeen int
	// EndedVersion is the version of the record if the transfer has ended.
	EndedVersion storage.Version
}

// Released reports that the transfer was released: its actor can be stopped after its pending
// messages.
type Released struct{ ID string }

// Lost reports that the transfer cannot run here: another owner has it, or its record is invalid.
type Lost struct {
	ID  string
	Err *errcode.Error
}

// RetryRefused reports that an ended transfer is not retried.
type RetryRefused struct{ ID string }

// WakeUp wakes a paused transfer.
type WakeUp struct{}
