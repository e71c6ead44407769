package ownership

import (
	"slices"

	recordpb "godwit/protos/godwit/record/v1"
)

// Owner identifies one incarnation of a node. A node gets a new incarnation ID when it restarts or reacquires a lost
// lease. The zero value is Nobody.
type Owner struct{ Node, Incarnation string }

// Record converts the owner to its stored form.
func (o Owner) Record() *recordpb.Owner {
	return &recordpb.Owner{Node: o.Node, Incarnation: o.Incarnation}
}

// Nobody is the owner of a free shard.
var Nobody Owner

// Row holds a shard's current and next owner.
type Row struct {
	Owner, Next Owner
	// Lent is true if the owner received the shard through load balancing. The shard's default owner, as determined by
	// hashing, does not ask for such a shard back.
	Lent bool
}

// Table has one row per shard.
type Table []Row

// view holds the information needed to plan changes to the ownership table.
type view struct {
	// Proposed holds the node that should own each shard, or "" if there is none.
	Proposed []string
	// Ended reports whether a node incarnation has definitely ended.
	Ended func(Owner) bool
	// Successors holds the live shard owners, keyed by node name. The first node to detect a dead owner distributes all
	// of its shards among them in one write, so that the survivors do not each have to update the table.
	Successors map[string]Owner
	// Releases reports whether an owner may be asked to release a shard.
	Releases func(Owner) bool
	// Barred reports whether an incarnation must not get shards, because it is degraded, partitioned, on hold or
	// cordoned. That node may be unaware of this and keep requesting shards. Its requests for active shards are ignored
	// but left in the table, because it would only write them again.
	Barred func(Owner) bool
	// Yields reports whether this node must give up a shard, and not reacquire it, even though no other node has
	// requested it. This happens during a drain, for example.
	Yields func(shard int) bool
	// Recipients maps the shards that this node is handing off to their new owners; see [Directory.Give].
	Recipients map[int]Owner
}

// successors returns the live owners in a table. Members that are not in the table are omitted, because they may not
// have written their lease yet and would then be mistaken for dead nodes.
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
	// idle means that none of the shard's jobs are running, and none may start.
	idle shardState = iota
	// active means that this node owns the shard and runs its jobs.
	active
	// finishing means that running jobs are winding down so that the shard can be released.
	finishing
)

// heldShards tracks the shards that a node incarnation runs. It is updated only from a table that was read from or
// successfully written to the store, never from a planned table.
type heldShards struct {
	self   Owner
	states []shardState
	// ordered holds, for each shard, the sequence number of the last [Orders] that started or stopped it, so that late
	// responses to earlier ones can be ignored. orders is the last sequence number issued.
	ordered []uint64
	orders  uint64
}

// newHeldShards returns the initial state for a new incarnation, which holds no shards.
func newHeldShards(self Owner, shards int) *heldShards {
	return &heldShards{self: self, states: make([]shardState, shards), ordered: make([]uint64, shards)}
}

// Orders instructs the registry to start or stop shards.
type Orders struct {
	// Number is an increasing sequence number.
	Number uint64
	// Begin lists the shards to start or keep running. Finish lists the shards to stop gracefully, after which Finished
	// must be called. Stop lists the shards to stop immediately because another node owns them.
	Begin, Finish, Stop []int
	// Complete is true once the node has all its shards, or has waited long enough for them.
	Complete bool
}

// apply updates the shard states from an ownership table that was read from or successfully written to the store.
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
			// A shard that is still winding down has not been granted to anyone yet, so its move can be canceled.
			// However, do not start jobs while any node is requesting the shard, even one that is barred from receiving
			// it. We may have granted that request earlier with a write that timed out but can still take effect, and
			// then both nodes would run the shard. planOwn first removes the barred node's request with a new write,
			// which guarantees that the earlier write fails. See TestIdleShardIsNotGivenToABarredNode.
			*w = active
			out.Begin = append(out.Begin, n)
		}
		if *w != before {
			h.ordered[n] = h.orders
		}
	}
	return out
}

// finished marks a shard as idle once its jobs have stopped in response to the Orders with the given number. A report
// for earlier Orders is ignored, because the shard may have been restarted since.
func (h *heldShards) finished(shard int, number uint64) {
	if h.states[shard] == finishing && h.ordered[shard] == number {
		h.states[shard] = idle
	}
}

// plan returns a copy of the table with this node's desired changes. They take effect only if the store accepts a write
// that is conditional on the version of t.
func (h *heldShards) plan(t Table, v *view) (plan Table, changed bool) {
	plan = slices.Clone(t)
	for n := range plan {
		h.planRow(&plan[n], n, v)
	}
	return plan, !slices.Equal(plan, t)
}

// planRow applies this node's desired changes to the row for shard n.
func (h *heldShards) planRow(row *Row, n int, v *view) {
	yields := v.Yields(n)
	wanted := !yields && v.Proposed[n] == h.self.Node
	switch {
	case row.Owner == h.self:
		h.planOwn(row, n, v)
	case row.Owner == Nobody || v.Ended(row.Owner):
		requested := row.Next == h.self && !yields
		abandoned := row.Owner != Nobody && row.Next == Nobody
		if wanted || requested {
			*row = Row{Owner: h.self}
		} else if successor, ok := v.Successors[v.Proposed[n]]; ok && successor != h.self && abandoned {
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

// planOwn implements planRow for a shard that this node owns. It releases a shard that is requested or being handed
// off, once its jobs have stopped.
func (h *heldShards) planOwn(row *Row, n int, v *view) {
	if row.Next != Nobody && v.Ended(row.Next) {
		row.Next = Nobody
	}
	if row.Next != Nobody && h.states[n] == idle && v.Barred(row.Next) {
		// The shard is idle and was requested by a node that is barred from receiving shards, so remove the request.
		// Granting it would leave the shard's transfers on a node that cannot run them. Ignoring it would also block
		// them, because apply does not start a requested shard. See TestIdleShardIsNotGivenToABarredNode.
		row.Next = Nobody
	}
	mustRelease := v.Yields(n) || row.Next != Nobody
	if h.states[n] == idle && mustRelease {
		to, given := v.Recipients[n]
		if !given || row.Next != Nobody {
			*row = Row{Owner: row.Next}
			return
		}
		*row = Row{Owner: to, Lent: to.Node != v.Proposed[n]}
	}
}
