package shardactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
)

// RegistryConfig is the configuration of a registry.
type RegistryConfig struct {
	// Self is the first incarnation of this node. Alone means that the node has no cluster.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// StoreOverNetwork means that each request to the store takes time.
	StoreOverNetwork bool
	// SkipWarmSets means that the node runs for one command, and leaves warm sets to a service.
	SkipWarmSets bool
	Nodes        *ownership.Nodes
	// Owners receives the owners of all shards.
	Owners *ownership.Directory
	// Hint tells a member that the table of owners has changed.
	Hint func(ctx context.Context, member placement.Member) error
	// CutOff is told whether most other nodes are out of reach. It must not block.
	CutOff func(bool)
	// Shards returns the configuration for the shards of an incarnation.
	Shards func(self ownership.Owner, registry *actor.PID) *Config
	// Admission is the actor that grants slots.
	Admission *actor.PID
	// HandoverGrace is how long transfers get to finish their parts when the node stops.
	// RebalanceGrace applies instead when the node keeps running.
	HandoverGrace, RebalanceGrace time.Duration
	// Frozen reports whether workers may hang in a file root. It may be nil.
	Frozen func() bool
	// Failed is called when the node cannot continue.
	Failed func(error)
	Meter  index.Meter
	Logger *slog.Logger
}
