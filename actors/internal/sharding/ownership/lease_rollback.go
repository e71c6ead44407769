package ownership

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// After a failover or a restore from a backup, the state store can have older records than a node has
// written. That is called a rollback. The state in the node's memory may then depend on writes that are lost.
// The node therefore stops its work, restores what must not be lost, and loads its shards as a new incarnation.

// Recovery is what the rest of the node does about a state store that goes back in time.
type Recovery interface {
	// Verify is called after each renewal. It may send [RolledBack] to the holder.
	Verify(context.Context)
	// Restore is called once for each rollback, while the node is fenced. key is that of the record which has
	// revealed the rollback. It must limit its duration, because the new incarnation waits for it.
	Restore(ctx context.Context, key string) error
}

// Position orders the leases of one node, across its processes.
type Position struct{ Epoch, Renewals uint64 }

// PositionOf returns the position of a lease, or the zero value for nil.
func PositionOf(lease *recordpb.Lease) Position {
	return Position{lease.GetEpoch(), lease.GetRenewals()}
}

// Before reports whether p was written before other.
func (p Position) Before(other Position) bool {
	return cmp.Or(cmp.Compare(p.Epoch, other.Epoch), cmp.Compare(p.Renewals, other.Renewals)) < 0
}

type (
	// RolledBack tells the holder that the record with a key is older than this node has written it.
	RolledBack struct{ Key string }
	// restored is the result of [Recovery.Restore].
	restored struct{ err error }
)

// outdatedError reports that the stored lease is older than the last one written. version is "" if the
// lease is missing.
type outdatedError struct{ version storage.Version }

func (e *outdatedError) Error() string { return "state store contains an outdated lease" }

// explainMissing finds out why the lease of a running node is missing. If the store still belongs to this
// cluster, it has gone back to a time before the first start of the node, and the result is an outdatedError.
// If the store was emptied or a backup is being imported, the result is another error, and the node writes no
// new lease into that store.
func (cfg *LeaseConfig) explainMissing(ctx context.Context, missing error) error {
	rec, err := cfg.Records.Get(ctx, record.ClusterKey)
	if err != nil {
		return err
	}
	cluster := &recordpb.Cluster{}
	if proto.Unmarshal(rec.Body, cluster) != nil || cluster.GetRestoring() || cluster.GetId() != cfg.ClusterID {
		return missing
	}
	return &outdatedError{}
}

// onOutdated makes the next write replace an older lease.
func (h *holder) onOutdated(ctx actor.Context, e *outdatedError) {
	h.endRenewal()
	h.version = e.version
	if !h.rolledBack {
		h.onRolledBack(ctx, key(h.next.GetNode()))
	}
	h.renew(ctx)
}

// onRolledBack stops all work and begins the recovery.
func (h *holder) onRolledBack(ctx actor.Context, evidence string) {
	if h.restoring || h.scope.Err() != nil {
		return
	}
	h.rolledBack = true
	h.restoring = true
	h.endRenewal()
	if !h.fenced {
		h.fence(ctx)
	}
	h.scope.Go(ctx, func(c context.Context) any {
		return &restored{h.cfg.Recovery.Restore(c, evidence)}
	})
}

// onRestored writes the lease of the new incarnation.
func (h *holder) onRestored(ctx actor.Context, msg *restored) {
	if msg.err != nil {
		h.cfg.Logger.Error("failed to fully restore syncs: runs may fail and inbox events may be lost", slog.Any("error", msg.err))
	}
	h.restoring = false
	h.renew(ctx)
	h.schedule(ctx)
}

// verify looks for a rollback that has lost other records but not the last renewal of the lease.
func (h *holder) verify(ctx actor.Context) {
	h.scope.Go(ctx, func(c context.Context) any {
		h.cfg.Recovery.Verify(c)
		return nil
	})
}
