package syncio

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// stability postpones an entry to a later run while its source is changing.
type stability struct {
	*page
	attempt  *attempt
	reader   *reader
	recovery *recovery
	learned  *learned
}

// confirmStable waits until the source has been unchanged for the --stable-for period, and then checks its version
// again. This is needed because files are planned slightly before the period ends, and the plan may be stale by now. A
// move also postpones a file that is open for writing.
func (s *stability) confirmStable(ctx context.Context, e *plan.Entry) error {
	if e.Action == plan.NoAction || e.Source.Kind != content.Regular {
		return nil
	}
	if s.policy.awaitsWriter(ctx, s.source.movable(e.Path)) {
		return s.leaveUnstable(ctx, e, *e.Source)
	}
	switch stability := s.rules.Stability; {
	case stability.Period == 0:
		return nil
	case stability.ByAge && s.rules.Renames && e.Action == plan.Copy:
		return nil // a rename loses nothing; the renamer checks a file that must be copied after all
	}
	return s.awaitStable(ctx, e)
}

// awaitStable postpones the entry unless its source is old, or has been unchanged since it was first seen long enough
// ago.
func (s *stability) awaitStable(ctx context.Context, e *plan.Entry) error {
	if s.rules.Stability.ByAge && !s.rules.IsNearlyStable(e) {
		return s.postponeIfFresh(ctx, e)
	}
	if wait := s.rules.StableIn(e); wait > 0 {
		s.attempt.item.Disconnect()
		if err := retry.Sleep(ctx, wait); err != nil {
			return err
		}
		if err := s.attempt.item.Connect(ctx); err != nil {
			return err
		}
	}
	return s.postponeIfChanged(ctx, e)
}

// postponeIfFresh postpones the entry unless its source has the planned version and is old enough.
func (s *stability) postponeIfFresh(ctx context.Context, e *plan.Entry) error {
	if s.isListedAsOld(e) {
		return nil
	}
	// Do not use the listed time, which may be in another time zone than the server's clock.
	info, err := s.source.Backend.Stat(ctx, s.source.At(e.Path))
	if err != nil {
		return s.reader.sourceFailed(ctx, e, err)
	}
	now := s.source.Refined(e.Source, info)
	if s.isUnplanned(e, now) {
		return s.leaveUnstable(ctx, e, now)
	}
	age, err := filemove.Age(ctx, s.source.movable(e.Path), &now)
	if age > 0 {
		s.learned.oldUntil.Store(new(now.ModTime.Add(age - s.rules.Stability.Period)))
	}
	if err != nil || age >= s.rules.Stability.Period {
		return err
	}
	observed := e.Observation
	err = s.leaveUnstable(ctx, e, *e.Source)
	if observed != nil && e.Outcome == plan.Unstable {
		e.Observation = observed // or frequent runs would never move a file whose age is unknown
	}
	return err
}

// isListedAsOld reports whether the listing is enough to show that the source is old. That requires a small file whose
// listed version is exact, because its copy is made only if the server still reports that version.
func (s *stability) isListedAsOld(e *plan.Entry) bool {
	until := s.learned.oldUntil.Load()
	isChecked := e.Action == plan.Copy && e.Source.Size <= backend.SmallFile && filetree.Exact(e.Source)
	isDated := !e.Source.ModTime.IsZero() && e.Source.Precision <= time.Second
	return until != nil && isChecked && isDated && e.Source.ModTime.Add(time.Second).Before(*until)
}

// postponeIfChanged postpones the entry unless its source still has the planned version.
func (s *stability) postponeIfChanged(ctx context.Context, e *plan.Entry) error {
	info, err := s.source.Backend.Stat(ctx, s.source.At(e.Path))
	if err != nil {
		return s.reader.sourceFailed(ctx, e, err)
	}
	if now := s.source.Version(info); s.isUnplanned(e, now) {
		return s.leaveUnstable(ctx, e, now)
	}
	return nil
}

// isUnplanned reports whether the source has changed since planning and the sync may copy only the planned version.
func (p *pair) isUnplanned(e *plan.Entry, now content.Version) bool {
	return p.rules.CopiesListedVersion() && p.rules.SourceChanged(*e.Source, now)
}

// leaveUnstable postpones an entry to a later run because its source has changed.
func (s *stability) leaveUnstable(ctx context.Context, e *plan.Entry, now content.Version) error {
	return s.policy.postpone(ctx, s.recovery, e, now)
}

// leaveOpened postpones an entry whose source turned out to have changed after it was opened. It first checks that the
// source still exists, because opening it may have caused the server to delete it.
func (s *stability) leaveOpened(ctx context.Context, e *plan.Entry, now content.Version) error {
	if _, err := s.source.Describe(ctx, e.Path); backend.IsMissing(err) {
		return s.reader.sourceFailed(ctx, e, err)
	}
	return s.leaveUnstable(ctx, e, now)
}
