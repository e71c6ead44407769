package node

import (
	"context"
	"log/slog"

	"godwit/actors"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
)

// onRollback reports that the record with a key has gone back in time, and restores lost revocations.
func (n *Node) onRollback(key string) {
	n.cfg.Logger.Error("state store was rolled back, possibly by a failover or restore: jobs "+
		"resume from older records, and recent requests may need to be resubmitted", slog.String("record", key))
	n.metrics.RolledBack()
	wake(n.rolledBack)
}

// restoreRevocations reconciles the revocations of all nodes after each rollback, until ctx ends. It also does so
// at the start, because idle nodes may know revocations that the store has lost.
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

// continueLease gives cfg an epoch that no earlier process of this node has had, and reports a state store that
// has gone back in time while the node was stopped. A missing lease is not reported: an import removes leases.
// It fails if another process holds the lease.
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
