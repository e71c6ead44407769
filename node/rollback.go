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

// recordRollbackTimeout is how long storing a rollback may delay the recovery. It allows for several new
// connections, each of which may first wait for a dead primary.
const recordRollbackTimeout = 30 * time.Second

// onRollback reports that the record with a key has gone back in time, and restores lost revocations.
func (n *Node) onRollback(key string) {
	n.cfg.Logger.Error("state store was rolled back, possibly by a failover or restore: jobs "+
		"resume from older records, and recent requests may need to be resubmitted", slog.String("record", key))
	n.metrics.RolledBack()
	wake(n.rolledBack)
	if n.rollbacks != nil {
		n.recordRollback(key)
	}
}

// recordRollback stores a rollback before the node loads its shards again, so that no group fires without a warning.
func (n *Node) recordRollback(key string) {
	// A lost lease dates the rollback, even if the node was idle or stopped. The loss of another record is noticed
	// before the next write to it.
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
