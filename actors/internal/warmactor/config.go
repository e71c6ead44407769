package warmactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/children"
	"godwit/actors/internal/entity"
)

// Config is the configuration that the warm sets of a node share.
type WarmConfig struct {
	*entity.Config
	Cluster entity.Requester
	// Transfers runs the downloads.
	Transfers *children.Transfers
	// Engine does the work of warm sets.
	Warm WarmEngine
}

// New returns the actor of a warm set.
func NewWarm(cfg *WarmConfig, start entity.Start) actor.Actor {
	l := &warmLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}
