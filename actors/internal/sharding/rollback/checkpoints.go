package rollback

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/pages"
	"godwit/transfer/errcode"
)

const (
	// MaxCheckpointBytes limits the total size of the sync data pages held in a node's checkpoints.
	MaxCheckpointBytes = 32 << 20
	// checkpointLifetime is how long a checkpoint is valid.
	checkpointLifetime = time.Hour
	// restoreRetries is the number of times to retry restoring a checkpoint after an error.
	restoreRetries = 5
)

// Checkpoint is a backup of the state of a sync that moves files, kept in case the state store is rolled back. It is
// taken around the time that source files are copied or removed. Without it, no event would report those copies after a
// rollback, and a recipient that clears the destination would destroy them.
type Checkpoint struct {
	// Sync is the body of the sync's record, and Sequence is that record's sequence number.
	Sync     *recordpb.Sync
	Sequence uint64
	// Pages holds copies of the data pages that Sync refers to.
	Pages pages.Backup
}

func (c *Checkpoint) expired() bool {
	return time.Since(c.Sync.GetUpdated().AsTime()) > checkpointLifetime
}

// supersedes reports whether rec belongs to the same sync as c but is older, in which case the checkpoint should be
// restored over it.
func (c *Checkpoint) supersedes(rec *record.Entity) bool {
	stored := &recordpb.Sync{}
	if rec.Envelope.GetSequence() >= c.Sequence || proto.Unmarshal(rec.Body, stored) != nil {
		return false
	}
	same := proto.Equal(stored.GetCreated(), c.Sync.GetCreated())
	later := stored.GetUpdated().AsTime().After(c.Sync.GetUpdated().AsTime())
	return same && !later
}

// Checkpoints holds the latest checkpoint for each sync that moves files on a node. It is safe for concurrent use.
type Checkpoints struct {
	// Records and Pages must accept writes even while the node does not hold its lease.
	Records *record.Store
	Pages   pages.Objects
	// Files is nil if checkpoints are kept only in memory.
	Files Files

	mu   sync.Mutex
	kept map[record.Address]*Checkpoint
}

// Keep replaces a sync's checkpoint. It returns [pages.ErrTooLarge] if the size limit would be exceeded. After any
// other error, the checkpoint is kept only in memory.
func (s *Checkpoints) Keep(at record.Address, c *Checkpoint) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := map[record.Address]*Checkpoint{at: c}
	size := c.Pages.Size()
	for other, earlier := range s.kept {
		if other != at && !earlier.expired() {
			kept[other] = earlier
			size += earlier.Pages.Size()
		}
	}
	if size > MaxCheckpointBytes {
		return pages.ErrTooLarge
	}
	before := s.kept
	s.kept = kept
	return s.save(at, before)
}

// Restore writes back each checkpoint that is newer than its sync's stored record.
func (s *Checkpoints) Restore(ctx context.Context) error {
	s.mu.Lock()
	kept := maps.Clone(s.kept)
	s.mu.Unlock()
	var failures []error
	for at, c := range kept {
		if c.expired() {
			continue
		}
		if err := s.restoreWithRetry(ctx, at, c); err != nil {
			failures = append(failures, fmt.Errorf("restore sync %s: %w", at.ID, err))
		}
	}
	return errors.Join(failures...)
}

// Read returns a sync's record, first restoring it from its checkpoint if necessary. That may be needed because a
// second rollback can undo [Checkpoints.Restore].
func (s *Checkpoints) Read(ctx context.Context, records *record.Store, at record.Address) (*record.Entity, *errcode.Error) {
	s.mu.Lock()
	c := s.kept[at]
	s.mu.Unlock()
	for range restoreRetries {
		rec, failure := records.ReadEntity(ctx, at)
		if failure != nil || c == nil || c.expired() || !c.supersedes(rec) {
			return rec, failure
		}
		if err := s.restoreWithRetry(ctx, at, c); err != nil && ctx.Err() == nil {
			records.Logger.WarnContext(ctx, "failed to restore sync", slog.String("sync", at.ID), slog.Any("error", err))
		}
	}
	return records.ReadEntity(ctx, at)
}

func (s *Checkpoints) restoreWithRetry(ctx context.Context, at record.Address, c *Checkpoint) error {
	return retry.Do(ctx, retry.Soon(restoreRetries, nil, s.Records.Random), func() error { return s.restore(ctx, at, c) })
}

func (s *Checkpoints) restore(ctx context.Context, at record.Address, c *Checkpoint) error {
	ctx = storage.WithPriority(ctx, storage.PriorityHandover)
	rec, failure := s.Records.ReadEntity(ctx, at)
	if failure != nil {
		return failure
	}
	if !c.supersedes(rec) {
		return nil
	}
	if err := c.Pages.Restore(ctx, s.Pages); err != nil {
		return err
	}
	rec.Envelope.Sequence = c.Sequence - 1 // Encode increments it
	body, _, err := rec.Encode(c.Sync, rec.Envelope.GetOwner())
	if err != nil {
		return err
	}
	if _, err := s.Records.Write(ctx, rec.Key, rec.Version, body); err != nil {
		return err
	}
	return c.Pages.Restore(ctx, s.Pages) // another rollback may have happened before the write
}
