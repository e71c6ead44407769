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

// Config is the configuration that the entities of an incarnation share.
type Config struct {
	// Self is this incarnation of the node. Alone means that the node has no cluster.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// MayRollBack means that the state store can lose its last writes while the node runs.
	MayRollBack bool
	// Retention is how long ended entities are kept.
	Retention record.Retention
	Logger    *slog.Logger
	Random    func() float64
	// OtherOwner returns the owner of a record that this node may not write, or ownership.Nobody.
	OtherOwner func(ctx context.Context, written *recordpb.Envelope) ownership.Owner
	// NewScope returns the scope for an actor of this incarnation.
	NewScope func() *owner.Scope
	// Lists receives [Listed] for each record.
	Lists *actor.PID
}

// Start has the arguments for the actor of an entity.
type Start struct {
	At record.Address
	// Reports is the actor that gets the entity's reports.
	Reports *actor.PID
	// Expiry is the time until which the entity is kept after its end. It is shared with the shard.
	Expiry *record.Expiry
	// WasUnreadable asks for [Readable] if the record can be loaded.
	WasUnreadable bool
}

// Reports of an entity. All go to Reports, except Listed, which goes to Lists.
type (
	// Owned reports that the record belongs to another owner that has not ended. The entity reads
	// the record again when it gets [Reread].
	Owned struct {
		At    record.Address
		Owner ownership.Owner
	}
	// Reread makes an entity read its record again.
	Reread struct{}
	// Idle reports that the entity has nothing to do. LastSeen is the number of the last request
	// that the entity has seen. Absent means that the entity does not exist.
	Idle struct {
		At       record.Address
		LastSeen int
		Absent   bool
		// Until is when the entity next has something to do, zero for never.
		Until time.Time
		// Version is the version of the entity's record.
		Version storage.Version
		// Shown is the response to a list, if the entity has done nothing since. Otherwise it is nil.
		Shown []byte
		// NeedsAttention is the result of a [HealthReporter].
		NeedsAttention bool
	}
	// Released reports that the entity is ready to move to another node.
	Released struct{ At record.Address }
	// Lost reports that another owner has written the record.
	Lost struct{ At record.Address }
	// Faulty reports that the record is invalid.
	Faulty struct {
		At  record.Address
		Err *errcode.Error
	}
	// Readable reports that a record that was unreadable can be read, or no longer exists.
	Readable struct{ At record.Address }
	// Listed reports that a record exists, or is deleted.
	Listed struct {
		At   record.Address
		Gone bool
		// Health replaces the previous value, unless it is [HealthUnknown].
		Health Health
	}
)
