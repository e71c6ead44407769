package registry

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/listing"
	"godwit/actors/ownership"
	"godwit/actors/record"
	"godwit/actors/shard"
	"godwit/cluster/placement"
)

// Config is the configuration of a registry.
type Config struct {
	// Self is the first incarnation of this node; Alone: it has no cluster.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// Ended are transfers whose records are only read when they are needed; nil for none.
	Ended *listing.Ended
	// Summarize: summaries of ended records are kept in the store, and read in place of the records.
	Summarize bool
	Nodes     *ownership.Nodes
	// Owners receives the owners of all shards.
	Owners *ownership.Directory
	// Hint tells a member that the table of owners has changed.
	Hint func(ctx context.Context, member placement.Member) error
	// Shards returns the configuration for the shards of an incarnation.
	Shards func(self ownership.Owner, registry *actor.PID) *shard.Config
	// Admission is the actor that grants slots.
	Admission *actor.PID
	// HandoverGrace is how long transfers may finish their parts when the node stops,
	// RebalanceGrace when it continues to run.
	HandoverGrace, RebalanceGrace time.Duration
	// Failed is called when the node cannot continue.
	Failed func(error)
	Meter  listing.Meter
	Logger *slog.Logger
}
