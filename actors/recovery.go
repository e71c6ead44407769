package actors

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/rollback"
	"godwit/actors/internal/sharding/router"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/syncs/pages"
)

// recoveryTime is how long after a rollback a node may still be loading its shards.
const recoveryTime = time.Minute

// restoreTimeout is how long restoring checkpoints and pages may delay the new incarnation.
const restoreTimeout = 10 * time.Second

// CheckpointFiles stores inbox state outside the state store.
type CheckpointFiles = rollback.Files

// recovery implements [ownership.Recovery].
type recovery struct {
	*rollback.Detector
	// journal and checkpoints are nil if the state store is a local folder. report is called when a rollback is
	// detected.
	journal     *rollback.Journal
	checkpoints *rollback.Checkpoints
	report      func(key string)
	// began is the time when the last rollback was detected, or nil.
	began atomic.Pointer[time.Time]
}

// newRecovery returns a node's rollback recovery. cfg.Records must not be wrapped in the [ownership.Guard] yet:
// recovery writes while the node is fenced, when the guard rejects all writes.
func (s *System) newRecovery(cfg *Config) *recovery {
	found := func(key string) { s.actors.Lease.Send(&ownership.RolledBack{Key: key}) }
	r := &recovery{Detector: &rollback.Detector{RecordStore: cfg.Records, Found: found}, report: cfg.OnRollback}
	if cfg.StoreOverNetwork {
		r.journal = &rollback.Journal{Objects: cfg.Pages, Lost: s.reportLostPage}
		r.checkpoints = &rollback.Checkpoints{Records: cfg.recordStore(), Pages: cfg.Pages, Files: cfg.CheckpointFiles}
	}
	if cfg.StoreOverNetwork && cfg.RolledBack {
		r.began.Store(new(time.Now()))
	}
	return r
}

// Restore implements [ownership.Recovery].
func (r *recovery) Restore(ctx context.Context, key string) error {
	defer r.Reset()
	r.began.Store(new(time.Now()))
	r.report(key)
	if r.checkpoints == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	return errors.Join(r.checkpoints.Restore(ctx), r.journal.Restore(ctx))
}

// loadCheckpoints restores inboxes whose state the store lost while this node was stopped.
func (r *recovery) loadCheckpoints(ctx context.Context, log *slog.Logger) {
	if r.checkpoints == nil {
		return
	}
	if err := r.checkpoints.Load(ctx); err != nil && ctx.Err() == nil {
		log.WarnContext(ctx, "failed to restore checkpoints: if the state store was rolled back, "+
			"some inbox events may be lost", slog.Any("error", err))
	}
}

func (r *recovery) isRecent() bool {
	began := r.began.Load()
	return began != nil && time.Since(*began) < recoveryTime
}

// reportLostPage tells the other nodes that a page of a sync's file list is missing, because the node that wrote it may
// not have detected the state store rollback.
func (s *System) reportLostPage(ctx context.Context, key string) {
	topology := s.router.Topology()
	if topology == nil {
		return
	}
	panics.ForEach(ctx, entity.ParallelRequests, topology.Others(s.cfg.Node), func(_ int, to Member) {
		_ = s.router.Call(ctx, to, router.KindLostPage, &clusterpb.GetCall{Id: key}, &clusterpb.Empty{}) // the reader retries
	})
}

func (r *recovery) serveLostPage(ctx context.Context, c *clusterpb.GetCall) (*clusterpb.Empty, error) {
	if r.journal != nil {
		r.journal.RestoreIfWritten(ctx, c.GetId())
	}
	return &clusterpb.Empty{}, nil
}

// pagesOfRuns returns the store for the file lists of syncs and batches. If the state store can be rolled back, it is
// wrapped in a journal that can restore lost pages.
func (s *System) pagesOfRuns() pages.Objects {
	if s.recovery.journal == nil {
		return s.cfg.Pages
	}
	return s.recovery.journal
}

// onRenewed is called after each lease renewal. It also refreshes the table of shard owners, so that an idle node needs
// no separate timer for that.
func (s *System) onRenewed(lease LeasePosition) {
	s.owners.Refresh()
	s.cfg.OnRenewed(lease)
}
