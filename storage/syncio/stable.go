package syncio

import (
	"context"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// confirmStable looks at the source once more when it has had its version for long enough. The plan may be
// a moment early, or long ago. A move also leaves a file that is open for writing.
func (t *task) confirmStable(ctx context.Context) error {
	if t.Action == syncs.NoAction || t.Source.Kind != content.Regular {
		return nil
	}
	if t.rules.RemoveSource && filemove.IsOpen(ctx, t.source.entry(t.Path)) {
		return t.leaveUnstable(ctx, *t.Source)
	}
	if t.rules.StableFor == 0 {
		return nil
	}
	if wait := t.rules.StableIn(&t.Entry); wait > 0 {
		t.disconnect()
		if err := retry.Sleep(ctx, wait); err != nil {
			return err
		}
		if err := t.connect(ctx); err != nil {
			return err
		}
	}
	return t.postponeIfChanged(ctx)
}

// postponeIfChanged ends the entry unless its source still has the planned version.
func (t *task) postponeIfChanged(ctx context.Context) error {
	info, err := t.source.backend.Stat(ctx, t.source.at(t.Path))
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	if now := t.source.version(info); t.isUnplanned(now) {
		return t.leaveUnstable(ctx, now)
	}
	return nil
}

// changedSince returns the new version of a move's source that has changed since it was opened, or nil. Its
// copy could mix two versions, and would take the name that the new version needs.
func (t *task) changedSince(ctx context.Context, opened content.Version) *content.Version {
	scheme := t.source.scheme
	justChecked := scheme.ReadsUnchecked() && opened.Size <= backend.SmallFile
	if !t.rules.RemoveSource || scheme.HasBuckets() || justChecked {
		return nil
	}
	now, _ := t.source.stat(ctx, t.Path) // some servers deliver a file only once, so a failure must not discard it
	if now == nil || !t.isUnplanned(*now) {
		return nil
	}
	return now
}

// isUnplanned reports whether the source has a version that this attempt must not copy.
func (t *task) isUnplanned(now content.Version) bool {
	return t.rules.CopiesListedVersion() && t.rules.SourceChanged(*t.Source, now)
}

// leaveUnstable ends the entry of a source that has changed. An earlier step may have copied its planned version.
func (t *task) leaveUnstable(ctx context.Context, now content.Version) error {
	if err := t.findOwnCopy(ctx); err != nil || t.Action == syncs.NoAction {
		return err
	}
	t.rules.Postpone(&t.Entry, now)
	return nil
}
