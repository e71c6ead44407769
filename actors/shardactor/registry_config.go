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

// RegistryConfig configures a registry.
type RegistryConfig struct {
	// Self is this node's first incarnation. Alone is set on a standalone node.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// StoreOverNetwork indicates that state store requests are slow.
	StoreOverNetwork bool
	// SkipWarmSets is set if the node was started only to run a single command, and so leaves warm sets to a
	// long-running service.
	SkipWarmSets bool
	Nodes        *ownership.Nodes
	// Owners is the cache of shard owners, which the registry keeps up to date.
	Owners *ownership.Directory
	// Hint notifies another node that the owner table changed.
	Hint func(ctx context.Context, member placement.Member) error
	// CutOff is called to report whether most other nodes are unreachable. It must not block.
	CutOff func(bool)
	// Shards returns the shard configuration for an incarnation.
	Shards func(self ownership.Owner, registry *actor.PID) *Config
	// Admission is the actor that grants slots.
	Admission *actor.PID
	// HandoverGrace is how long transfers get to finish their parts when the node stops.
	// RebalanceGrace applies instead when the node keeps running.
	HandoverGrace, RebalanceGrace time.Duration
	// Frozen reports whether workers may be blocked on an unresponsive file root.
	Frozen func() bool
	// Failed is called when the node cannot continue.
	Failed func(error)
	Meter  index.Meter
	Logger *slog.Logger
}
