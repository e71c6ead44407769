package transferactor

import (
	"time"

	"godwit/actors/internal/sharding/index"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// PermitWanted requests a permit for a transfer group member.
type PermitWanted struct {
	ID        string
	NotBefore time.Time
	Started   bool
}

// PermitRevoked makes a transfer wait for a new permit from its group.
type PermitRevoked struct{}

// Changed reports a transfer's new index entry, which the shard may modify. If the entry shows the transfer as
// finished, that state is already persisted.
type Changed struct{ Entry *index.Entry }

// RunEnded tells the shard that the transfer's record no longer says RUNNING, so that the shard can later check that
// this write was not lost. It is sent only if the state store can be rolled back.
type RunEnded struct{ ID string }

// Idle reports that the transfer has nothing to do. LastSeen is the sequence number of the last request that its actor
// received. The actor may be passivated if no later request was sent.
type Idle struct {
	ID       string
	LastSeen int
	// EndedVersion is the record's version if the transfer is finished.
	EndedVersion storage.Version
}

// Released reports that the transfer was released. Its actor can be stopped once it has handled its pending messages.
type Released struct{ ID string }

// Lost reports that the transfer cannot run on this node, because another process owns it or its record is invalid.
type Lost struct {
	ID  string
	Err *errcode.Error
}

// RetryRefused reports that a request to retry a transfer was rejected.
type RetryRefused struct{ ID string }

// WakeUp wakes a paused transfer.
type WakeUp struct{}
