package shardactor

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/completionactor"
	"godwit/actors/groupactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/syncactor"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/actors/warmactor"
)

// Config is the configuration that all shards of an incarnation share.
type Config struct {
	// The configuration of transfers.
	transferactor.Config
	// Entities is for all kinds of entities. The next five fields add what one kind needs.
	Entities    *entity.Config
	Groups      *groupactor.Config
	Completions *completionactor.Config
	Tasks       *taskactor.Config
	Syncs       *syncactor.Config
	Warm        *warmactor.Config
	// Registry is the actor that shards report to.
	Registry *actor.PID
	// Pool runs the actors.
	Pool *owner.Pool
	// Index has all transfers of the node.
	Index Index
	// OnUnreadable is told why a record cannot be read, and "" when that has ended.
	OnUnreadable func(record.Address, record.Reason)
	// Verifying is a semaphore that limits how many shards may read the records of unverified
	// summaries at the same time.
	Verifying chan struct{}
	// Sweeping is a semaphore for the shards that delete expired transfers.
	Sweeping chan struct{}

	// cachedRecords counts the transfers whose created field is set.
	cachedRecords atomic.Int32
}

// Index has the transfers of all shards. It is safe for concurrent use.
type Index interface {
	// Put adds or replaces an entry, which must not change any more.
	Put(e *index.Entry)
	// Remove removes a transfer whose record was never written, or is deleted.
	Remove(e *index.Entry)
	// Entry returns the entry of a transfer or nil, and Shard returns all entries of a shard.
	Entry(id string) *index.Entry
	Shard(shard int) []*index.Entry
	// PutEntity and RemoveEntity change the summary of a completion group or a task.
	PutEntity(s index.Summary)
	RemoveEntity(at record.Address)
}

// Messages between shards and their registry.
type (
	// Loaded reports that a shard has loaded all its transfers. Unverified means that a verified
	// message will follow.
	Loaded struct {
		Shard      int
		Unverified bool
	}
	// verified reports that a shard has read the records of all unverified summaries.
	verified struct{ Shard int }
	// empty reports that a shard has released everything. The shard still responds to pending
	// requests.
	empty struct{ Shard int }
	// load makes a shard load the records with the given keys, and handle the summaries that need its actor.
	load struct {
		Keys  []string
		Ended []index.Summary
	}
)
