package sets

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/pages"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// Config is the configuration that the groups and tasks of a node share.
type Config struct {
	// Self is this incarnation of the node. Alone means that the node has no cluster.
	Self    ownership.Owner
	Alone   bool
	Cluster Cluster
	Records *record.Store
	// Retention is how long ended groups and tasks are kept.
	Retention record.Retention
	// Warm does the work of warm sets.
	Warm WarmEngine
	// Delivery makes the attempts of tasks.
	Delivery *Deliverer
	Meter    Meter
	Logger   *slog.Logger
	Random   func() float64
	// Reached is a test hook that is called at each step between the end of a group's last member
	// and the delivery of its task.
	Reached func(point string)
	// OtherOwner returns the owner of a record that this node may not write, or ownership.Nobody.
	OtherOwner func(ctx context.Context, written *recordpb.Envelope) ownership.Owner
	// NewScope returns the scope for an actor of this incarnation.
	NewScope func() *owner.Scope
	// Lists receives [Listed] for each record.
	Lists *actor.PID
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

// Cluster sends requests to transfers, groups and tasks on all nodes.
type Cluster interface {
	Requester
	// Members returns all transfers of a group, including ended ones.
	Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error)
}

// Meter counts decisions of completion groups ("fired", "failed"), and attempts of tasks ("ok",
// "failed"). Implementations must be safe for concurrent use and must not block.
type Meter interface {
	GroupTrigger(result string)
	TaskDelivery(result string)
}

// SyncMeter measures the syncs of a node. Implementations must be safe for concurrent use and must
// not block.
type SyncMeter interface {
	// SyncEnded counts a run.
	SyncEnded(status syncs.Status)
	// SyncDeadline sets the time after which a sync is overdue; zero for never.
	SyncDeadline(name string, deadline time.Time)
}

// Start has the arguments for the actor of a group or task.
type Start struct {
	At record.Address
	// Reports is the actor that gets the entity's reports.
	Reports *actor.PID
	// Expiry is the time until which the entity is kept after its end. It is shared with the shard.
	Expiry *record.Expiry
}

// New returns the actor of a group or task.
func New(cfg *Config, start Start) actor.Actor {
	e := &entity{Start: start, cfg: cfg}
	e.Actor = owner.New(e, cfg.NewScope)
	switch start.At.Kind {
	case record.KindCompletion:
		e.logic = &completionLogic{entity: e}
	case record.KindGroup:
		e.logic = &groupLogic{entity: e}
	case record.KindSync:
		e.logic = &syncLogic{entity: e}
	case record.KindBatch:
		e.logic = &batchLogic{entity: e}
	case record.KindWarm:
		e.logic = &warmLogic{entity: e}
	default:
		e.logic = &taskLogic{entity: e}
	}
	return e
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
	}
	// Lost reports that another owner has written the record.
	Lost struct{ At record.Address }
	// Faulty reports that the record is invalid.
	Faulty struct {
		At  record.Address
		Err *errcode.Error
	}
	// Listed reports that a record exists, or is deleted.
	Listed struct {
		At   record.Address
		Gone bool
	}
)
