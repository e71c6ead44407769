package syncactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/batchactor"
	"godwit/actors/internal/entity"
	"godwit/transfer/syncs"
)

// Config is the configuration that the syncs of a node share.
type SyncConfig struct {
	*batchactor.Config
	// Place returns the node that has an id, "" for none, and the number of nodes that accept work.
	Place     func(id string) (node string, nodes int)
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
	l.Shell = entity.New(cfg.Config.Config, start, l)
	return l
}
