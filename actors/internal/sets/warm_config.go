package sets

import "github.com/asynkron/protoactor-go/actor"

// WarmConfig is the configuration that the warm sets of a node share.
type WarmConfig struct {
	*Config
	Cluster Requester
	// Warm does the work of warm sets.
	Warm WarmEngine
}

// NewWarm returns the actor of a warm set.
func NewWarm(cfg *WarmConfig, start Start) actor.Actor {
	l := &warmLogic{cfg: cfg}
	l.Shell = New(cfg.Config, start, l)
	return l
}
