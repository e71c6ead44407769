package watch

import (
	"bytes"
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
)

const (
	// minPollInterval and maxPollInterval bound the interval at which an unchanged record is polled.
	minPollInterval = 10 * time.Millisecond
	maxPollInterval = 500 * time.Millisecond
	// pollsPerCheckpoint is the maximum number of times the leading transfer's record is read per checkpoint interval.
	// This saves reads when progress is recorded infrequently.
	pollsPerCheckpoint = 20
	// awaitTimeout limits a single call to Await, so that a transfer can be stopped.
	awaitTimeout = time.Second
	// stuckTimeout is how long the leading transfer may go without progress before it is considered stuck. If progress
	// is recorded less often than that, the limit is stuckCheckpoints checkpoint intervals instead.
	stuckTimeout     = 10 * time.Second
	stuckCheckpoints = 3
)

// Await implements [fetch.Follower].
func (s *source) Await(ctx context.Context, offset int64) bool {
	began := time.Now()
	first := max(minPollInterval, s.cfg.Checkpoint/pollsPerCheckpoint)
	for attempt := 1; ; attempt++ {
		leader := s.Leader()
		if leader == "" || s.Has(offset) {
			return true // there is no leader, or no need to wait
		}
		was := s.leaderState.Load()
		if !s.readLeader(ctx, leader) {
			s.dropLeader(leader)
			return true
		}
		now := s.leaderState.Load()
		switch {
		case s.Has(offset):
			return true
		case was != nil && was.progress() != now.progress(), time.Since(began) >= awaitTimeout, ctx.Err() != nil:
			return false
		}
		_ = retry.Sleep(ctx, backoff.Delay(first, maxPollInterval, attempt))
	}
}

// readLeader reads the leader's record and reports whether the leader is still usable.
func (s *source) readLeader(ctx context.Context, leader string) bool {
	was := s.leaderState.Load()
	rec, err := s.cfg.Records.Read(ctx, leader)
	if err != nil {
		// Do not give up on the leader because of a temporary state store error, since it may still be making progress.
		return err.Code.Class() == errcode.Transient && !s.isStuck(was)
	}
	state := rec.State()
	store := s.cfg.Stores.DestinationStore(&state.Spec)
	if store == nil || !s.isUseful(state, store) {
		return false
	}
	now := newLeaderState(state, store)
	if was.progress() != now.progress() {
		s.progressAt.Store(time.Now().UnixNano())
	}
	s.leaderState.Store(now)
	return !s.isStuck(now)
}

// isStuck reports whether a leader has made no progress for a long time.
func (s *source) isStuck(v *leaderState) bool {
	limit := stuckTimeout + s.cfg.SlowCheckpoint
	if v != nil {
		limit = max(limit, stuckCheckpoints*max(v.store.Limits().Checkpoint, s.cfg.Checkpoint))
	}
	return time.Since(time.Unix(0, s.progressAt.Load())) > limit
}

// isUseful reports whether the leader l is worth waiting for and copying from.
func (s *source) isUseful(l *transfer.State, store backend.PartWriter) bool {
	if l.Err != nil && l.Err.Code == errcode.Mismatch {
		s.setFailure(errcode.Errorf(errcode.SourceChanged, "checksum mismatch in data copied from another transfer of the same URL"))
		return false
	}
	switch l.Phase {
	case transfer.PhaseQueued:
		if l.Err != nil {
			return false // the leader is waiting to retry
		}
	case transfer.PhaseCompleted:
		if l.Skipped || l.Finished.Before(s.since) {
			return false // the leader was skipped, or finished before this transfer was created
		}
	case transfer.PhaseRunning, transfer.PhaseVerifying, transfer.PhaseCompleting:
		if s.grows && store.Limits().Buffered {
			return false // the leader is readable only when complete, but this transfer is readable sooner
		}
	default:
		return false
	}
	_, _, answer := s.current()
	return bytes.Equal(keyOf(l), s.key) && (l.Gen.Plan.PartSize == 0 || hasSameContent(&l.Gen, answer))
}

// hasSameContent reports whether a leader's content matches the origin's response.
func hasSameContent(g *transfer.Generation, answer *backend.Response) bool {
	if answer == nil || g.Mixed || g.Plan.PartSize > maxPart {
		return false
	}
	sameVersion := g.Validator.Strong() && g.Validator.Same(answer.Validator)
	return sameVersion && g.Plan.Size == answer.Size
}
