package syncactor

import (
	"time"

	"godwit/actors/internal/batchactor"
	"godwit/transfer/syncs"
)

// Config is the configuration that the syncs of a node share.
type Config struct {
	*batchactor.Config
	// Place returns the node that has an id, "" for none, and the number of nodes that accept work.
	Place   func(id string) (node string, nodes int)
	Meter   Meter
	Endings *Endings
}

// Meter measures the syncs of a node. Implementations must be safe for concurrent use and must
// not block.
type Meter interface {
	// SyncEnded counts a run.
	SyncEnded(status syncs.Status)
	// SyncDeadline sets the time after which a sync is overdue; zero for never.
	SyncDeadline(name string, deadline time.Time)
}
