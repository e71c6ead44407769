package syncactor

import (
	"go.opentelemetry.io/otel/trace"

	"godwit/actors/batchactor"
	"godwit/actors/internal/sharding/rollback"
	"godwit/syncs"
)

// Config is the configuration shared by a node's syncs.
type Config struct {
	*batchactor.Config
	// OwnerOf returns the node that owns the given ID, and Nodes returns the number of nodes. They are passed to the
	// state machine in [syncs.Context].
	OwnerOf func(id string) string
	Nodes   func() int
	Meter   Meter
	Endings *Endings
	// ClusterID identifies the state store.
	ClusterID string
	// Checkpoints is nil if the state store cannot fail over.
	Checkpoints *rollback.Checkpoints
	// Tracer creates spans for runs. It may be nil.
	Tracer trace.Tracer
	// Deleted is called after each run that deleted files or removed source files.
	Deleted func(*syncs.RunEnd)
}

// Meter records metrics for a node's syncs. Implementations must be safe for concurrent use and must not block.
type Meter interface {
	// SyncEnded counts a finished run.
	SyncEnded(status syncs.Status)
	// SyncRemoved counts the source files that a run removed or archived.
	SyncRemoved(files int64)
	// SyncHealth sets the health metrics for a sync on this node. A nil health removes them.
	SyncHealth(name string, health *syncs.Health)
}
