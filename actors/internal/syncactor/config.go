package syncactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/places"
	"godwit/storage/pages"
	"godwit/transfer/syncs"
)

// Config is the configuration that the syncs and batches of a node share.
type SyncConfig struct {
	*entity.Config
	Cluster entity.Requester
	// OnDemand means that syncs and batches of an earlier incarnation wait until a user resumes
	// them.
	OnDemand bool
	// Stores has the backends of syncs, and Pages their pages.
	Stores places.Stores
	Pages  pages.Objects
	// Place returns the node that has an id, "" for none, and the number of nodes that accept work.
	Place func(id string) (node string, nodes int)
	// Batches has the dependencies that only batches need.
	Batches   *Batches
	SyncMeter SyncMeter
}

// Meter measures the syncs of a node. Implementations must be safe for concurrent use and must
// not block.
type SyncMeter interface {
	// SyncEnded counts a run.
	SyncEnded(status syncs.Status)
	// SyncDeadline sets the time after which a sync is overdue; zero for never.
	SyncDeadline(name string, deadline time.Time)
}

// NewSync returns the actor of a sync.
func NewSync(cfg *SyncConfig, start entity.Start) actor.Actor {
	l := &syncLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// NewBatch returns the actor of a batch.
func NewBatch(cfg *SyncConfig, start entity.Start) actor.Actor {
	l := &batchLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}
