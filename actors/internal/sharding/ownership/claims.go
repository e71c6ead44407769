package ownership

import (
	"context"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
)

// Claims decides which records a node may write. Normally a shard's owner may write all of its records, regardless of
// who wrote them last. The exception is a record whose last writer does not use the ownership table. That writer is
// a CLI command working on a data folder, which may share the state store with a server. It keeps its records until it
// releases them or exits.
type Claims struct {
	// Node is the name of this node. Alone is true if the node is not part of a cluster.
	Node  string
	Alone bool
	Nodes *Nodes
	// Serves reports whether the given node incarnation is a reachable member of the cluster.
	Serves func(Owner) bool
	// Runs is nil unless the node has siblings; see router.Siblings. What it knows takes precedence over a lease, so
	// that a suspended process keeps its records, and a killed one loses them at once.
	Runs func(node, incarnation string) (runs, known bool)
	// Exited reports whether the process of a command is known to have ended, so that a service need not wait for its
	// lease to expire. It may be nil.
	Exited func(node, incarnation string) bool
}

// Holds reports whether o wrote a record and has not released it.
func (o Owner) Holds(written *recordpb.Envelope) bool {
	writer := written.GetOwner()
	isWriter := writer.GetNode() == o.Node && writer.GetIncarnation() == o.Incarnation
	return isWriter && !writer.GetReleased()
}

// Writer returns the last writer of a record. It returns Nobody if the record was released or was last written by this
// node.
func (c *Claims) Writer(written *recordpb.Envelope) Owner {
	owner := written.GetOwner()
	if owner.GetReleased() || owner.GetNode() == c.Node {
		return Nobody
	}
	return Owner{Node: owner.GetNode(), Incarnation: owner.GetIncarnation()}
}

// MayTake reports whether the shard's owner may overwrite records last written by writer.
func (c *Claims) MayTake(ctx context.Context, writer Owner) bool {
	if writer == Nobody {
		return true
	}
	if !c.Alone && (c.Serves(writer) || c.Nodes.usesOwners(writer)) {
		return true
	}
	if c.Runs != nil {
		if runs, known := c.Runs(writer.Node, writer.Incarnation); known {
			return !runs
		}
	}
	if c.Exited != nil && c.Exited(writer.Node, writer.Incarnation) {
		return true
	}
	// A CLI command may share a data folder with a server, and run a transfer in a shard that the ownership table
	// assigns to the server. If the server took over that record, both processes would run the transfer, so the record
	// stays with its writer until the writer exits. checkEnded reads the writer's lease, which may also reveal that the
	// writer does use the table. See TestClaims.
	return c.Nodes.checkEnded(ctx, writer) || (!c.Alone && c.Nodes.usesOwners(writer))
}

// OtherOwner returns the writer that still owns a record, or Nobody if this node may write it.
func (c *Claims) OtherOwner(ctx context.Context, written *recordpb.Envelope) Owner {
	if writer := c.Writer(written); !c.MayTake(ctx, writer) {
		return writer
	}
	return Nobody
}

// WriterDied reports whether this node took over a record because the node that last wrote it died. active is true if
// the record shows a job in progress. gained is when this node acquired the shard.
//
// An unreleased record alone does not prove that its writer died, because a node that hands off a shard releases only
// the records of active jobs. Without this check, every queued transfer on a drained node would be reported as a
// failover.
func (c *Claims) WriterDied(ctx context.Context, written *recordpb.Envelope, active bool, gained time.Time) bool {
	writer := c.Writer(written)
	if writer == Nobody {
		return false
	}
	serves := !c.Alone && c.Serves(writer)
	switch {
	case serves && !active:
		return false
	case !serves && active:
		return true
	}
	// Gossip alone is not conclusive, so check the writer's lease. The writer may have stopped cleanly, or it may have
	// lost its lease even though gossip still reports it as alive.
	return c.Nodes.wasRevoked(ctx, writer, gained)
}
