package ownership

import (
	"slices"

	recordpb "godwit/protos/godwit/record/v1"
)

// Owner is an incarnation of a node. The zero value is Nobody.
type Owner struct{ Node, Incarnation string }

// Record returns the owner in the form for records.
func (o Owner) Record() *recordpb.Owner {
	return &recordpb.Owner{Node: o.Node, Incarnation: o.Incarnation}
}

// Nobody is the owner of a shard that is free.
var Nobody Owner

// Row has the current owner and the next owner of a shard.
type Row struct {
	Owner, Next Owner
	// Lent means that the owner received the shard because it had capacity for the shard's work.
	// The node that the hash proposes as the owner does not ask to get a lent shard back.
	Lent bool
}

// Table has one row per shard.
type Table []Row

// view is the input for planning changes of the table.
type view struct {
	// Proposed has the node that should own each shard, "" for none.
	Proposed []string
	// Ended reports whether an incarnation has certainly ended.
	Ended func(Owner) bool
	// Successors has the live owners by name. The first node that finds that an owner has ended assigns all
	// shards of that owner to these nodes, so that the survivors need not write the table one after another.
	Successors map[string]Owner
	// Releases reports whether an owner may be asked to release a shard.
	Releases func(Owner) bool
	// Barred reports whether an incarnation must not get shards, because it is impaired, cut off, held or
	// cordoned. That node may think otherwise, and keep requesting shards. Its requests for active shards are
	// ignored but stay in the table, because it would only write them again.
	Barred func(Owner) bool
	// Yields reports whether this node must release a shard although no node has requested it, as in a drain,
	// and must not acquire it again.
	Yields func(shard int) bool
	// Recipients are the nodes that get the shards which this node gives away; see [Directory.Give].
	Recipients map[int]Owner
}

// successors returns the owners in a table that are alive. Members that are not in the table are
// omitted, because they may not have written their lease yet, and would then be mistaken for ended
// nodes.
func successors(t Table, alive func(Owner) bool) map[string]Owner {
	found := map[string]Owner{}
	for _, row := range t {
		if o := row.Owner; o != Nobody && found[o.Node] != o && alive(o) {
			found[o.Node] = o
		}
	}
	return found
}

// shardState is the state of a shard on this node.
type shardState int8

const (
	// idle means that nothing runs, and nothing may start.
	idle shardState = iota
	// active means that this node owns the shard and works on it.
	active
	// finishing means that running work is coming to an end, so that the shard can be released.
	finishing
)

// heldShards are the shards that an incarnation of a node works on. They are updated only from a
// table that was read from the store or successfully written to it, never from a planned table.
type heldShards struct {
	self   Owner
	states []shardState
	// ordered has the number of the last Orders for each shard, and orders is the last number used.
	ordered []uint64
	orders  uint64
}

// newHeldShards returns the shards of a new incarnation: none.
func newHeldShards(self Owner, shards int) *heldShards {
	return &heldShards{self: self, states: make([]shardState, shards), ordered: make([]uint64, shards)}
}

// Orders are instructions for shards.
type Orders struct {
	// Number grows with each order.
	Number uint64
	// Begin has the shards to start or keep working on. Finish has the shards whose work must be allowed to
	// end, followed by a call of Finished. Stop has the shards to stop immediately, because another
	// node has them.
	Begin, Finish, Stop []int
	// Complete means that the node has all its shards, or has waited long enough for them.
	Complete bool
}

// apply updates the states of shards from a table that the store has returned or accepted.
func (h *heldShards) apply(t Table, v *view) Orders {
	h.orders++
	out := Orders{Number: h.orders}
	for n, row := range t {
		w := &h.states[n]
		before := h.states[n]
		requested := row.Next != Nobody && row.Next != h.self
		switch {
		case row.Owner != h.self:
			if *w != idle {
				*w = idle
				out.Stop = append(out.Stop, n)
			}
		case *w == active && (v.Yields(n) || (requested && !v.Barred(row.Next))):
			*w = finishing
			out.Finish = append(out.Finish, n)
		case *w != active && !v.Yields(n) && !requested:
			// A shard that is still finishing has been granted to nobody, so its move can be called off.
			// No work begins while any node requests the shard, even a barred one. This node may have granted
			// the request earlier, with a write that has timed out but still takes effect. Both nodes would
			// then work on the shard. planOwn first removes the request of a barred node with a write of its
			// own, after which the earlier write can only fail. TestIdleShardIsNotGivenToABarredNode shows
			// this.
			*w = active
			out.Begin = append(out.Begin, n)
		}
		if *w != before {
			h.ordered[n] = h.orders
		}
	}
	return out
}

// finished marks a shard as idle when all its work has ended, as requested by the Orders with this number. A
// report for earlier Orders is ignored, because work on the shard may have begun again since.
func (h *heldShards) finished(shard int, number uint64) {
	if h.states[shard] == finishing && h.ordered[shard] == number {
		h.states[shard] = idle
	}
}

// plan returns the table with the changes that this node wants. They take effect only if the store
// accepts a write that is conditional on the version of t.
func (h *heldShards) plan(t Table, v *view) (plan Table, changed bool) {
	plan = slices.Clone(t)
	for n := range plan {
		h.planRow(&plan[n], n, v)
	}
	return plan, !slices.Equal(plan, t)
}

// planRow makes the changes that this node wants in the row of shard n.
func (h *heldShards) planRow(row *Row, n int, v *view) {
	yields := v.Yields(n)
	wanted := !yields && v.Proposed[n] == h.self.Node
	switch {
	case row.Owner == h.self:
		h.planOwn(row, n, v)
	case row.Owner == Nobody || v.Ended(row.Owner):
		if wanted || (row.Next == h.self && !yields) {
			*row = Row{Owner: h.self}
		} else if successor, ok := v.Successors[v.Proposed[n]]; ok && successor != h.self && row.Owner != Nobody && row.Next == Nobody {
			*row = Row{Owner: successor}
		}
	case row.Next == h.self:
		if !wanted {
			row.Next = Nobody
		}
	case wanted && v.mayRequest(*row):
		row.Next = h.self
	}
}

// mayRequest reports whether a node may become the next owner of another node's shard.
func (v *view) mayRequest(row Row) bool {
	if row.Lent && !v.Barred(row.Owner) {
		return false
	}
	unclaimed := row.Next == Nobody || v.Ended(row.Next) || v.Barred(row.Next)
	return unclaimed && v.Releases(row.Owner)
}

// planOwn is planRow for a shard of this node. It releases a shard that is requested or given away, once the
// work on the shard has ended.
func (h *heldShards) planOwn(row *Row, n int, v *view) {
	if row.Next != Nobody && v.Ended(row.Next) {
		row.Next = Nobody
	}
	if row.Next != Nobody && h.states[n] == idle && v.Barred(row.Next) {
		// A node that cannot work has requested a shard on which nothing runs. Granting the request would
		// leave the transfers of the shard with that node. Ignoring the request would block them too, because
		// apply begins no work on a requested shard. The request is therefore removed.
		// TestIdleShardIsNotGivenToABarredNode shows this.
		row.Next = Nobody
	}
	if h.states[n] == idle && (v.Yields(n) || row.Next != Nobody) {
		to, given := v.Recipients[n]
		if !given || row.Next != Nobody {
			*row = Row{Owner: row.Next}
			return
		}
		*row = Row{Owner: to, Lent: to.Node != v.Proposed[n]}
	}
}
