package watch

import (
	"context"
	"sync"

	"godwit/actors/record"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/request"
)

// Config is the configuration of a Hub. Its functions must be safe for concurrent use.
type Config struct {
	// Get reads a transfer on behalf of a client that follows it, and notifies the transfer's node
	// that there is a client.
	Get func(ctx context.Context, id string) (*record.Snapshot, error)
	// GetUnlessQueued is like Get, but may return nil for a transfer that waits for its first slot.
	GetUnlessQueued func(ctx context.Context, id string) (*record.Snapshot, error)
	// List returns a function that reads all transfers, page by page. The last page is empty.
	List func() func(ctx context.Context) ([]*record.Snapshot, error)
	// Destination returns the store of a download's result.
	Destination func(ctx context.Context, spec *request.Spec) backend.PartWriter
	// Ask polls the Hub of another node; nil without a cluster.
	Ask    func(ctx context.Context, to placement.Member, call *clusterpb.FollowCall) (*clusterpb.FollowResult, error)
	Sealer record.Sealer
	// Piece reads bytes of a download from the node that fetches it, and tells that node what to
	// fetch next.
	Piece func(ctx context.Context, node string, call *clusterpb.PieceCall) (*clusterpb.PieceResult, error)
}

// Hub delivers snapshots of transfers to watches. While there are watches, it polls the hubs of all
// other nodes for changes.
type Hub struct {
	cfg Config
	// own has the snapshots of this node's transfers, and all has the snapshots of all nodes.
	own, all *feed[*record.Snapshot]
	// followers are the hubs of other nodes.
	followers *followers

	mu      sync.Mutex
	closed  bool
	watches map[*Watch]struct{}
	// nodes are the other nodes. pollers has the function that stops each poller, by name and
	// incarnation.
	nodes   []placement.Member
	pollers map[string]context.CancelFunc
}

// New returns a Hub. It must be closed.
func New(cfg Config) *Hub {
	own := &feed[*record.Snapshot]{}
	return &Hub{
		cfg: cfg, own: own, all: &feed[*record.Snapshot]{}, followers: newFollowers(own, cfg.Sealer),
		watches: map[*Watch]struct{}{}, pollers: map[string]context.CancelFunc{},
	}
}

// Publish publishes a snapshot of one of this node's transfers. It does not block.
func (h *Hub) Publish(id string, s *record.Snapshot) {
	h.own.publish(id, s)
	h.all.publish(id, s)
}

// SetNodes sets the other nodes. Transfers may have moved, so all watches read them again.
func (h *Hub) SetNodes(others []placement.Member) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nodes = others
	h.updatePollers()
	h.rereadAll()
}

// Close stops the exchange with other nodes.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	h.updatePollers()
	h.rereadAll()
	h.mu.Unlock()
	h.followers.close()
}

func (h *Hub) add(w *Watch) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.watches[w] = struct{}{}
	h.updatePollers()
}

func (h *Hub) remove(w *Watch) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.watches, w)
	h.updatePollers()
}
