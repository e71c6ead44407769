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

// Config is the configuration shared by all shards in one node incarnation.
type Config struct {
	// Config holds the settings for transfer actors.
	transferactor.Config
	// Entities holds the settings common to groups, tasks, syncs, batches and warm sets. The next five fields hold
	// settings for specific kinds.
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
	// Index holds an entry for each of the node's transfers.
	Index Index
	// Watched reports whether a client watches a transfer that a sibling has changed. It is nil if the node has no
	// siblings.
	Watched func(id string) bool
	// OnUnreadable is called with the reason when a record cannot be read, and with "" once the problem is resolved.
	OnUnreadable func(record.Address, record.Reason)
	// Verifying is a semaphore that limits how many shards at a time read the records of finished transfers to check
	// that their cached summaries are current.
	Verifying chan struct{}
	// Sweeping is a semaphore that limits how many shards delete expired transfers at once.
	Sweeping chan struct{}

	// cachedRecords counts the newly created transfers whose records are kept in memory to save a read when they start.
	cachedRecords atomic.Int32
}

// Index holds the entries for the transfers in all shards. It is safe for concurrent use.
type Index interface {
	// Put adds or replaces an entry. The entry must not be modified afterwards.
	Put(e *index.Entry)
	// Remove removes a transfer whose record was deleted or never written.
	Remove(e *index.Entry)
	// Entry returns the entry for a transfer, or nil if there is none. Shard returns all entries in a shard.
	Entry(id string) *index.Entry
	Shard(shard int) []*index.Entry
	// PutEntity and RemoveEntity update the summary of a completion group or a task.
	PutEntity(s index.Summary)
	RemoveEntity(at record.Address)
}

// Messages between shards and their registry.
type (
	// Loaded reports that a shard has finished loading its transfers. If Unverified is set, some summaries may be
	// stale, and the shard sends a verified message once it has checked them.
	Loaded struct {
		Shard      int
		Unverified bool
	}
	// verified reports that a shard checked all unverified summaries against their records.
	verified struct{ Shard int }
	// empty reports that a shard released all its records. The shard still responds to pending requests.
	empty struct{ Shard int }
	// load tells a shard to load its records. Keys lists the records that must be read. Ended holds the summaries of
	// those finished records that still need some action from the shard.
	load struct {
		Keys  []string
		Ended []index.Summary
	}
)
