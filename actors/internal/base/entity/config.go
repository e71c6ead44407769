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
	// Self identifies this node and its current incarnation. Alone is set on a standalone node.
	Self    ownership.Owner
	Alone   bool
	Records *record.Store
	// HasSiblings is set if other processes run nodes on the same data folder.
	HasSiblings bool
	// MayRollBack indicates that the state store can lose recent writes while the node is running.
	MayRollBack bool
	// Retention is how long finished entities are kept.
	Retention record.Retention
	Logger    *slog.Logger
	Random    func() float64
	// OtherOwner returns the owner of a record that this node is not allowed to write. It returns ownership.Nobody if
	// this node may write the record.
	OtherOwner func(ctx context.Context, written *recordpb.Envelope) ownership.Owner
	// NewScope returns a new scope for an actor's goroutines. The scope is bound to the node's current incarnation.
	NewScope func() *owner.Scope
	// Lists is the actor that keeps track of which entities exist. Each entity notifies it with a [Listed] message.
	Lists *actor.PID
}

// Start holds the arguments for an entity's actor.
type Start struct {
	At record.Address
	// Reports is the actor to which the entity sends its status messages.
	Reports *actor.PID
	// Expiry is the time at which the finished entity is deleted. It is shared with the shard.
	Expiry *record.Expiry
	// WasUnreadable makes the actor send [Readable] if the record loads successfully.
	WasUnreadable bool
}

// These are the messages that an entity sends. Listed goes to Config.Lists, and all others go to Start.Reports.
type (
	// Owned reports that the entity cannot run here because another live process still owns its record. The entity
	// tries again when it receives [Reread].
	Owned struct {
		At    record.Address
		Owner ownership.Owner
	}
	// Reread makes an entity reload its record.
	Reread struct{}
	// Changed tells an entity that a sibling has written its record.
	Changed struct{}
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
		// Shown is the entity's response to the last list request, which lets the shard answer later ones without
		// restarting the actor. It is nil if the entity has been active since that request.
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
		// Health is the entity's new health. [HealthUnknown] leaves the previous value unchanged.
		Health Health
	}
)
