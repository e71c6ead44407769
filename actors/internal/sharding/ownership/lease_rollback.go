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

// After a failover or a restore from backup, the state store may hold older records than a node wrote. This is called a
// rollback. The node's in-memory state may then depend on lost writes, so the node stops its jobs, restores the
// critical data, and reloads its shards as a new incarnation.

// Recovery detects and recovers from state store rollbacks on behalf of the rest of the node.
type Recovery interface {
	// Verify is called after each renewal. It may send [RolledBack] to the holder.
	Verify(context.Context)
	// Restore is called once per rollback, while the node is fenced. key identifies the record that revealed the
	// rollback. Restore must finish in bounded time, because the new incarnation waits for it.
	Restore(ctx context.Context, key string) error
}

// Position is a sequence number for a node's lease writes. It tells which of two leases was written later, even across
// restarts.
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
	// RolledBack notifies the lease holder that the stored record at Key is older than the version that this node
	// wrote.
	RolledBack struct{ Key string }
	// restored tells the lease holder that [Recovery.Restore] has finished.
	restored struct{ err error }
)

// outdatedError reports that the stored lease is older than the last one written. version is "" if the
// lease is missing.
type outdatedError struct{ version storage.Version }

func (e *outdatedError) Error() string { return "state store contains an outdated lease" }

// explainMissing determines why a running node's lease is missing. If the store still belongs to this cluster, it must
// have been rolled back to before the node first started, so explainMissing returns an outdatedError. If the store was
// emptied or a backup is being imported, it returns a different error, which keeps the node from writing a new lease to
// that store.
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

// onOutdated handles a lease that was rolled back in the store, arranging for the next write to replace it.
func (h *holder) onOutdated(ctx actor.Context, e *outdatedError) {
	h.endRenewal()
	h.version = e.version
	if !h.rolledBack {
		h.onRolledBack(ctx, key(h.next.GetNode()))
	}
	h.renew(ctx)
}

// onRolledBack stops all jobs and starts recovery.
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

// onRestored is called when recovery from a state store rollback has finished. It writes the lease for the node's new
// incarnation, so that jobs can restart.
func (h *holder) onRestored(ctx actor.Context, msg *restored) {
	if msg.err != nil {
		h.cfg.Logger.Error("failed to fully restore syncs: runs may fail and inbox events may be lost", slog.Any("error", msg.err))
	}
	h.restoring = false
	h.renew(ctx)
	h.schedule(ctx)
}

// verify checks in the background whether the state store was rolled back. A successful lease renewal does not rule
// that out, because a rollback may lose other records and leave the lease intact.
func (h *holder) verify(ctx actor.Context) {
	h.scope.Go(ctx, func(c context.Context) any {
		h.cfg.Recovery.Verify(c)
		return nil
	})
}
