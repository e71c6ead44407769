package watch

import (
	"maps"
	"slices"
)

// interest tracks the transfers that one watch needs from other nodes. It is guarded by the hub's mutex.
type interest struct {
	// owners maps each transfer that may still change to its owner's name, or to "" while it has no owner. A watch on
	// all transfers has a single entry that maps allKeys to allNodes.
	owners map[string]string
	// stale is the set of transfers whose changes may have been missed. reread is signaled when one is added.
	stale  map[string]struct{}
	reread chan<- struct{}
}

// allNodes is the placeholder owner used by a watch on all transfers. No real node has this name.
const allNodes = "*"

func (in *interest) markStale(id string) {
	in.stale[id] = struct{}{}
	select {
	case in.reread <- struct{}{}:
	default:
	}
}

func (h *Hub) ownerOf(id string) string {
	if id == allKeys {
		return allNodes
	}
	return h.cfg.Cluster.OwnerName(id)
}

// add starts polling the nodes that own a watch's transfers.
func (h *Hub) add(w *Watch) {
	in := &interest{owners: map[string]string{}, stale: map[string]struct{}{}, reread: w.reread}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range w.reader.keys {
		in.owners[id] = h.ownerOf(id)
	}
	for _, owner := range in.owners {
		h.demand[owner]++
	}
	h.watches[w] = in
	h.updatePollers()
}

// remove undoes add.
func (h *Hub) remove(w *Watch) {
	h.release(w, w.reader.keys...)
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.watches, w)
}

// release stops tracking the given transfers for a watch.
func (h *Hub) release(w *Watch, ids ...string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	in := h.watches[w]
	if in == nil {
		return
	}
	before := len(h.demand)
	for _, id := range ids {
		if owner, ok := in.owners[id]; ok {
			delete(in.owners, id)
			h.lowerDemand(owner)
		}
	}
	if len(h.demand) < before {
		h.updatePollers()
	}
}

// lowerDemand decrements the number of watched transfers on a node. The caller holds mu.
func (h *Hub) lowerDemand(node string) {
	h.demand[node]--
	if h.demand[node] == 0 {
		delete(h.demand, node)
	}
}

// OwnersChanged updates all watches after transfers have moved to other nodes.
func (h *Hub) OwnersChanged() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.relocate()
}

// relocate looks up the current owner of every watched transfer. The caller must hold mu.
func (h *Hub) relocate() {
	for _, in := range h.watches {
		for id, before := range in.owners {
			if owner := h.ownerOf(id); owner != before {
				h.lowerDemand(before)
				h.demand[owner]++
				in.owners[id] = owner
				in.markStale(id)
			}
		}
	}
	h.updatePollers()
}

// reread makes the watches reread their transfers on the given node, or on every node for allNodes. The caller holds
// mu.
func (h *Hub) reread(node string) {
	for _, in := range h.watches {
		for id, owner := range in.owners {
			if owner == node || owner == allNodes || node == allNodes {
				in.markStale(id)
			}
		}
	}
}

// takeStale returns and clears the set of transfers that a watch must reread.
func (h *Hub) takeStale(w *Watch) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	in := h.watches[w]
	if in == nil {
		return nil
	}
	defer clear(in.stale)
	return slices.Sorted(maps.Keys(in.stale))
}
