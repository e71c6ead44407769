package syncio

import (
	"context"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// stability leaves an entry to a later run while its source is changing.
type stability struct {
	*entry
	reader   *reader
	recovery *recovery
}

// confirmStable looks at the source once more when it has had its version for long enough. The plan may be
// a moment early, or long ago. A move also leaves a file that is open for writing.
func (s *stability) confirmStable(ctx context.Context) error {
	if s.Action == syncs.NoAction || s.Source.Kind != content.Regular {
		return nil
	}
	if s.rules.RemoveSource && filemove.IsOpen(ctx, s.source.movable(s.Path)) {
		return s.leaveUnstable(ctx, *s.Source)
	}
	if s.rules.StableFor == 0 {
		return nil
	}
	if wait := s.rules.StableIn(&s.Entry); wait > 0 {
		s.item.Disconnect()
		if err := retry.Sleep(ctx, wait); err != nil {
			return err
		}
		if err := s.item.Connect(ctx); err != nil {
			return err
		}
	}
	return s.postponeIfChanged(ctx)
}

// postponeIfChanged ends the entry unless its source still has the planned version.
func (s *stability) postponeIfChanged(ctx context.Context) error {
	info, err := s.source.Backend.Stat(ctx, s.source.At(s.Path))
	if err != nil {
		return s.reader.sourceFailed(ctx, err)
	}
	if now := s.source.Version(info); s.isUnplanned(now) {
		return s.leaveUnstable(ctx, now)
	}
	return nil
}

// changedSince returns the new version of a move's source that has changed since it was opened, or nil. Its
// copy could mix two versions, and would take the name that the new version needs.
func (s *stability) changedSince(ctx context.Context, opened content.Version) *content.Version {
	scheme := s.source.Scheme
	justChecked := scheme.ReadsUnchecked() && opened.Size <= backend.SmallFile
	if !s.rules.RemoveSource || scheme.HasBuckets() || justChecked {
		return nil
	}
	now, _ := s.source.Stat(ctx, s.Path) // some servers deliver a file only once, so a failure must not discard it
	if now == nil || !s.isUnplanned(*now) {
		return nil
	}
	return now
}

// isUnplanned reports whether the source has a version that this attempt must not copy.
func (e *entry) isUnplanned(now content.Version) bool {
	return e.rules.CopiesListedVersion() && e.rules.SourceChanged(*e.Source, now)
}

// leaveUnstable ends the entry of a source that has changed. An earlier step may have copied its planned version.
func (s *stability) leaveUnstable(ctx context.Context, now content.Version) error {
	if err := s.recovery.findOwnCopy(ctx); err != nil || s.Action == syncs.NoAction {
		return err
	}
	s.rules.Postpone(&s.Entry, now)
	return nil
}

// leaveOpened is like leaveUnstable, for a source that was opened and may be gone for that reason.
func (s *stability) leaveOpened(ctx context.Context, now content.Version) error {
	if _, err := s.source.Describe(ctx, s.Path); filetree.IsMissing(err) {
		return s.reader.sourceFailed(ctx, err)
	}
	return s.leaveUnstable(ctx, now)
}
