package node

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"godwit/actors"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
)

// recordRollbackTimeout limits how long recording a rollback may delay recovery. It allows for several new connections,
// each of which may first wait for a dead primary.
const recordRollbackTimeout = 30 * time.Second

// onRollback reports that the record with the given key was rolled back, and restores lost revocations.
func (n *Node) onRollback(key string) {
	n.cfg.Logger.Error("state store was rolled back, possibly by a failover or restore: jobs "+
		"resume from older records, and recent requests may need to be resubmitted", slog.String("record", key))
	n.metrics.RolledBack()
	wake(n.rolledBack)
	if n.rollbacks != nil {
		n.recordRollback(key)
	}
}

// recordRollback persists the fact that the state store was rolled back. It runs before the node reloads its shards, so
// that no completion group fires although it may have lost a member.
func (n *Node) recordRollback(key string) {
	// Estimate when the rollback happened. If it affected this node's lease, use the lease's last renewal, since the
	// node may have been idle or stopped since then. For any other record use the current time, because its rollback is
	// detected before the next write.
	lost := n.lastSeen.get().Renewed
	if key != "nodes/"+n.cfg.Name || lost.IsZero() {
		lost = time.Now()
	}
	ctx, cancel := context.WithTimeout(storage.WithPriority(n.killed, storage.PriorityLease), recordRollbackTimeout)
	defer cancel()
	if err := n.rollbacks.Add(ctx, lost); err != nil {
		n.cfg.Logger.Warn("failed to record rollback", slog.Any("error", err))
	}
	n.warnOfRollback()
}

// warnOfRollback warns for a day after a rollback.
func (n *Node) warnOfRollback() {
	var err error
	if at, recent := n.rollbacks.Recent(); recent {
		err = fmt.Errorf("state store rollback detected at %s: repeat the requests made shortly before the failover or restore", at.Format(time.RFC3339))
	}
	n.warn(warnRollback, err)
}

// restoreRevocations makes sure that a state store rollback does not make revoked credentials valid again. After each
// rollback, it merges the revocations known to all nodes, until ctx is done. It also does so at startup, because idle
// nodes may know of revocations that the store has lost.
func (n *Node) restoreRevocations(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-n.Ready():
	}
	if n.teams.HasCredentials() {
		n.teams.Reconcile(ctx)
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-n.rolledBack:
			n.teams.Reconcile(ctx)
		}
	}
}

// continueLease sets cfg.MinEpoch above any lease epoch that this node has used before, and reports any state store
// rollback that happened while the node was stopped. A missing lease is not reported, because an import removes leases.
// continueLease fails if another process holds the lease.
func (n *Node) continueLease(ctx context.Context, cfg *actors.Config) error {
	var lease *recordpb.Lease
	var stored actors.LeasePosition
	err := n.awaitStore(ctx, func() (err error) {
		if lease, stored, err = actors.StoredLease(ctx, n.records, n.cfg.Name); err != nil {
			return backend.StoreError(err)
		}
		return nil
	})
	if err == nil {
		err = n.checkName(ctx, lease)
	}
	if err != nil {
		return err
	}
	written := n.lastSeen.get().Lease
	cfg.MinEpoch = max(stored.Epoch, written.Epoch) + 1
	cfg.RolledBack = stored.Before(written)
	if cfg.RolledBack && stored.Epoch > 0 {
		n.onRollback("nodes/" + n.cfg.Name)
		n.cfg.Logger.WarnContext(ctx, "inbox events may be lost until all nodes have restarted with their data folders")
	}
	return nil
}
