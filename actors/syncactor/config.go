package syncactor

import (
	"go.opentelemetry.io/otel/trace"

	"godwit/actors/batchactor"
	"godwit/actors/internal/sharding/rollback"
	"godwit/syncs"
)

// Config is the configuration that the syncs of a node share.
type Config struct {
	*batchactor.Config
	// OwnerOf and Nodes provide the fields of [syncs.Context].
	OwnerOf func(id string) string
	Nodes   func() int
	Meter   Meter
	Endings *Endings
	// ClusterID identifies the state store.
	ClusterID string
	// Checkpoints is nil if the state store cannot fail over.
	Checkpoints *rollback.Checkpoints
	// Tracer creates the spans of runs; nil for none.
	Tracer trace.Tracer
	// Deleted, unless it is nil, is called for each ended run that has deleted files or removed sources.
	Deleted func(*syncs.RunEnd)
}

// Meter measures the syncs of a node. Implementations must be safe for concurrent use and must
// not block.
type Meter interface {
	// SyncEnded counts a run.
	SyncEnded(status syncs.Status)
	// SyncRemoved counts source files that a run has removed or archived.
	SyncRemoved(files int64)
	// SyncHealth sets the health of a sync of this node; nil removes it.
	SyncHealth(name string, health *syncs.Health)
}
