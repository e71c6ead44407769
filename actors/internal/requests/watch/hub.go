package watch

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// Config is the configuration of a Hub.
type Config struct {
	// Node is the name of this node. Alone is true if it has no peers.
	Node  string
	Alone bool
	// Refresh publishes the changes that siblings have made. It is nil if the node has none.
	Refresh func(context.Context)
	Cluster Cluster
	Lister  Lister
	// Stores provides access to downloaded files.
	Stores ends.Stores
	// CheckContent fails unless the destination file of a completed download still has the downloaded content.
	CheckContent func(ctx context.Context, done *transfer.State, file backend.Info) error
	// Readers connects readers with the downloads that run on this node.
	Readers *fetch.Readers
	Sealer  record.Sealer
}

// Cluster sends requests to the transfers and nodes in a cluster. It is implemented by *router.Router.
type Cluster interface {
	View(ctx context.Context, request message.ForTransfer) (*record.View, error)
	OwnerName(id string) string
	Member(name string) (placement.Member, error)
	Call(ctx context.Context, to placement.Member, kind string, req, res proto.Message) error
}

// Lister lists the transfers of all nodes.
type Lister interface {
	List(ctx context.Context, q index.Query) (index.Page, error)
}

// Hub delivers transfer updates to watches. It polls the nodes that own watched transfers for changes.
type Hub struct {
	cfg Config
	// own carries updates for this node's transfers, and all carries updates from all nodes.
	own, all *feed[*record.View]
	// queued tracks the transfers that have not changed since they were created, so that watches can avoid reading
	// them. It stays empty in a cluster, where another node may change a transfer without this hub noticing.
	queued justQueued
	// followers tracks the other nodes' hubs that poll this one.
	followers *followers

	mu      sync.Mutex
	closed  bool
	watches map[*Watch]*interest
	// demand maps each node name to the number of watched transfers that the node owns.
	demand map[string]int
	// nodes lists the other nodes. pollers holds the cancel function of each poller, keyed by the name and incarnation
	// ID of the node it polls.
	nodes   []placement.Member
	pollers map[string]context.CancelFunc
}

// New returns a Hub. It must be closed.
func New(cfg Config) *Hub {
	own := &feed[*record.View]{}
	return &Hub{
		cfg:       cfg,
		own:       own,
		all:       &feed[*record.View]{},
		followers: &followers{own: own, all: map[string]*follower{}},
		watches:   map[*Watch]*interest{},
		demand:    map[string]int{},
		pollers:   map[string]context.CancelFunc{},
	}
}

// get reads a transfer on behalf of a watching client, and tells the transfer's node that a client is attached. With
// skipQueued, it may return nil for a transfer that is waiting for its first slot.
func (h *Hub) get(ctx context.Context, id string, skipQueued bool) (*record.View, error) {
	return h.cfg.Cluster.View(ctx, &message.Get{ID: id, Attached: true, SkipQueued: skipQueued})
}

// destination returns a download's destination store.
func (h *Hub) destination(ctx context.Context, spec *request.Spec) backend.PartWriter {
	return h.cfg.Stores.For(ctx).DestinationStore(spec)
}

// Publish publishes the state of a local transfer. It does not block.
func (h *Hub) Publish(id string, s *record.View) {
	if h.cfg.Alone && !h.isOfSibling(s) {
		h.queued.update(id, s)
	}
	h.own.publish(id, s)
	h.all.publish(id, s)
}

// Postpone reports whether the caller may delay publishing a change to a local transfer, which is the case if everyone
// watching it receives changes in batches anyway. It also notes that the transfer has changed since it was created, so
// that a later watch reads its current state.
func (h *Hub) Postpone(id string) bool {
	h.queued.remove(id)
	return h.own.onlyBatched(id) && h.all.onlyBatched(id)
}

// Watched reports whether anyone watches a transfer that a sibling has changed. Like Postpone, it notes the change.
func (h *Hub) Watched(id string) bool {
	h.queued.remove(id)
	return h.all.hasReaders(id)
}

// SetNodes updates the list of other nodes. All watches then reread their transfers, which may have moved.
func (h *Hub) SetNodes(others []placement.Member) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nodes = others
	h.relocate()
	h.reread(allNodes)
}

// Close stops exchanging updates with other nodes.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	h.updatePollers()
	h.reread(allNodes)
	h.mu.Unlock()
	h.followers.close()
}
