package entity

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// Config is the configuration shared by all entities in one node incarnation.
type Config struct {
	// Self identifies this node incarnation. Alone is set on a standalone node.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// MayRollBack indicates that the state store can lose recent writes while the node is running.
	MayRollBack bool
	// Retention is how long finished entities are kept.
	Retention record.Retention
	Logger    *slog.Logger
	Random    func() float64
	// OtherOwner returns the record's owner if this node may not write it, or ownership.Nobody otherwise.
	OtherOwner func(ctx context.Context, written *recordpb.Envelope) ownership.Owner
	// NewScope returns a new scope for an actor in this incarnation.
	NewScope func() *owner.Scope
	// Lists receives [Listed] for each record.
	Lists *actor.PID
}

// Start holds the arguments for an entity's actor.
type Start struct {
	At record.Address
	// Reports is the actor that receives the entity's reports.
	Reports *actor.PID
	// Expiry is the time at which the finished entity is deleted. It is shared with the shard.
	Expiry *record.Expiry
	// WasUnreadable makes the actor send [Readable] if the record loads successfully.
	WasUnreadable bool
}

// These are the messages that an entity sends. All go to Reports, except Listed, which goes to Lists.
type (
	// Owned reports that the record belongs to another owner that is still alive. The entity reloads the record when it
	// receives [Reread].
	Owned struct {
		At    record.Address
		Owner ownership.Owner
	}
	// Reread makes an entity reload its record.
	Reread struct{}
	// Idle reports that the entity has nothing to do. LastSeen is the sequence number of the last request it received.
	// Absent is set if the entity does not exist.
	Idle struct {
		At       record.Address
		LastSeen int
		Absent   bool
		// Until is the time at which the entity must be reactivated, or zero for never.
		Until time.Time
		// Version is the version of the entity's record.
		Version storage.Version
		// Shown is the last response to a list request, or nil if the entity was active since then.
		Shown []byte
		// NeedsAttention is set if the entity's [HealthReporter] reports a problem.
		NeedsAttention bool
	}
	// Released reports that the entity is ready to migrate to another node.
	Released struct{ At record.Address }
	// Lost reports that another owner wrote the record.
	Lost struct{ At record.Address }
	// Faulty reports that the record is invalid.
	Faulty struct {
		At  record.Address
		Err *errcode.Error
	}
	// Readable reports that a previously unreadable record was loaded or no longer exists.
	Readable struct{ At record.Address }
	// Listed reports that a record exists or was deleted.
	Listed struct {
		At   record.Address
		Gone bool
		// Health replaces the previous value, unless it is [HealthUnknown].
		Health Health
	}
)
