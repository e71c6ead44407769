package ownership

import (
	"context"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
)

// Claims decides which records a node may write. Normally the owner of a shard may write all of the
// shard's records, whoever wrote them last. The exception is a record whose last writer does not
// use the table of owners: a command on a data folder, which may share the state store with a
// server, or a node of the first release. Such a writer keeps its records until it releases them or
// ends.
type Claims struct {
	// Node is the name of this node. Alone means that the node has no cluster.
	Node  string
	Alone bool
	Nodes *Nodes
	// Serves reports whether an incarnation is a reachable member of the cluster.
	Serves func(Owner) bool
}

// Writer returns the last writer of an unreleased record, or Nobody if that writer is this node.
func (c *Claims) Writer(written *recordpb.Envelope) Owner {
	owner := written.GetOwner()
	if owner.GetReleased() || owner.GetNode() == c.Node {
		return Nobody
	}
	return Owner{Node: owner.GetNode(), Incarnation: owner.GetIncarnation()}
}

// MayTake reports whether the owner of the shard may overwrite records of a writer.
func (c *Claims) MayTake(ctx context.Context, writer Owner) bool {
	if writer == Nobody || (!c.Alone && (c.Serves(writer) || c.Nodes.usesOwners(writer))) {
		return true
	}
	// A command on a data folder shares the state store with a server, and runs a transfer whose shard the
	// table assigns to the server. If the server took that record, both processes would run the transfer. The
	// record therefore stays with its writer until the writer has ended. checkEnded reads the lease, which
	// may also reveal that the writer does use the table. TestClaims shows this.
	return c.Nodes.checkEnded(ctx, writer) || (!c.Alone && c.Nodes.usesOwners(writer))
}

// OtherOwner returns the writer that still owns a record, or Nobody if this node may write it.
func (c *Claims) OtherOwner(ctx context.Context, written *recordpb.Envelope) Owner {
	if writer := c.Writer(written); !c.MayTake(ctx, writer) {
		return writer
	}
	return Nobody
}

// WriterDied reports whether a record has come to this node because its last writer, another node, has died.
// active means that the record shows work in progress. gained is when this node acquired the shard.
//
// An unreleased record alone does not prove a death, because a node that hands over a shard releases only the
// records of active work. Each queued transfer of a drained node would otherwise be reported as taken over
// after a death.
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
	// The writer may have stopped cleanly, or have lost its lease while gossip still reports it.
	return c.Nodes.wasRevoked(ctx, writer, gained)
}
