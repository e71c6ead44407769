package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file removes the sources of a move.

// entry returns a path for package filemove.
func (x *end) entry(path string) filemove.File {
	return filemove.File{Backend: x.backend, At: x.at(path)}
}

// removeSource executes the action RemoveSource.
func (t *task) removeSource(ctx context.Context) error {
	intact, err := t.checkCopy(ctx, t.Path)
	if err != nil {
		return err
	}
	if !intact {
		return t.keepSource(ctx)
	}
	switch err := t.take(ctx, t.Path); {
	case errors.Is(err, filemove.ErrCopyLost):
		t.LoseCopy()
	case errcode.Has(err, errcode.SourceChanged):
		t.Supersede(syncs.Unstable)
	case errcode.Has(err, errcode.DestInvalid): // the copy is the source itself
		t.Synced = nil
		return err
	case err != nil:
		return err
	default:
		t.Action = syncs.NoAction
		t.Removed = true
	}
	return nil
}

// keepSource ends an entry whose copy is lost. If an earlier run has removed the source without recording
// that, nothing is left to do.
func (t *task) keepSource(ctx context.Context) error {
	if !t.ArrivedIn(t.rules.Run) {
		source, err := t.source.stat(ctx, t.Path)
		if err != nil {
			return err
		}
		if source == nil {
			t.Entry = syncs.Entry{Path: t.Path}
			return nil
		}
	}
	t.LoseCopy()
	return nil
}

// checkCopy reports whether the copy is still there, or is the recipient's by now.
func (t *task) checkCopy(ctx context.Context, path string) (intact bool, err error) {
	was := *t.Synced
	collectable := t.rules.Collectable(&t.Entry)
	if collectable && was.Proven && !t.ArrivedIn(t.rules.Run) {
		return true, nil
	}
	now, err := t.destination.stat(ctx, path)
	if err != nil || now == nil {
		return collectable, err
	}
	if t.Outcome == syncs.Adopted && now.Kind == content.Regular {
		if err := t.flushCopy(ctx); err != nil {
			return false, err
		}
	}
	same := was.Destination.Compare(now) != content.Unequal
	if now.Kind != content.Regular || was.Source.Kind != content.Regular || (same && was.Proven && t.ArrivedIn(t.rules.Run)) {
		return same, nil
	}
	switch err := t.prove(ctx, path); {
	case errors.Is(err, filemove.ErrCopyLost) && collectable:
		now, err := t.destination.stat(ctx, path)
		return now == nil, err
	case errors.Is(err, filemove.ErrCopyLost), errors.Is(err, filemove.ErrDamaged):
		return false, nil
	default:
		return err == nil, err
	}
}

// flushCopy makes a copy durable that this attempt has not written.
func (t *task) flushCopy(ctx context.Context) error {
	return filemove.Flush(ctx, t.destination.entry(t.Path))
}

// take removes or archives the source at a path, if it has the content in t.Synced.
func (t *task) take(ctx context.Context, path string) error {
	if err := t.source.checkDispensable(path); err != nil {
		return err
	}
	was := t.Synced
	source := filemove.Copied{File: t.source.entry(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.StaysAside = true
	source.OnlyAside = t.Action != syncs.RemoveSource
	if t.ArrivedIn(t.rules.Run) {
		source.Version.Seen = t.rules.Started
	}
	source.Copy = t.destination.entry(path) // it may be a link to the source
	source.Collectable = t.rules.Collectable(&t.Entry)
	if err := t.guard(ctx); err != nil {
		return err
	}
	if t.archive == nil && !source.Collectable {
		return filemove.RemoveDuplicate(ctx, source, t.Outcome != syncs.New)
	}
	if t.archive == nil {
		return filemove.Remove(ctx, source)
	}
	if t.archive.hiddenPart(path) != "" {
		return errcode.Errorf(errcode.PathDenied, "this path of the archive folder belongs to godwit or to another namespace; exclude the file")
	}
	if err := t.archive.prepareFolders(ctx, path, t.source, path, false); err != nil {
		return err
	}
	return filemove.Archive(ctx, source, t.targetIn(t.archive, path))
}

// finishRemoval removes the source that an earlier run has delivered from a path and left aside. Without
// t.Synced that file would arrive again. If it has other content, it is restored.
func (t *task) finishRemoval(ctx context.Context, path string) (restored bool, err error) {
	if !t.rules.RemoveSource || !t.Synced.AllowsRemoval() || t.preview {
		return false, nil
	}
	if intact, err := t.checkCopy(ctx, path); err != nil || !intact {
		return false, err
	}
	err = t.take(ctx, path)
	if errcode.Has(err, errcode.SourceChanged) {
		return true, nil
	}
	return false, err
}

// markAside wraps yield to mark the sources of a move that an interrupted removal has renamed.
func (s *Syncer) markAside(yield func(syncs.File) bool) func(syncs.File) bool {
	if _, renames := s.source.backend.(backend.Renamer); !renames || !s.rules.RemoveSource {
		return yield
	}
	return func(f syncs.File) bool {
		if !f.Absent {
			f.Original, _ = filemove.Original(f.Path)
		}
		return yield(f)
	}
}

// restore executes the action Restore. A file that gets its name back is left to the next run, unless the
// entry of that name removes it.
func (t *task) restore(ctx context.Context) error {
	original, _ := filemove.Original(t.Path)
	switch restored, err := t.finishRemoval(ctx, original); {
	case errcode.Has(err, errcode.NotRemoved):
		t.Synced = nil // the entry of the former name keeps it
		return err
	case err != nil:
		return err
	case restored:
		t.Succeed(t.Outcome, nil)
		return nil
	}
	if t.Synced == nil {
		filemove.AwaitRemoval(ctx, t.source.entry(t.Path))
	}
	if err := t.guard(ctx); err != nil {
		return err
	}
	name, err := filemove.Restore(ctx, t.source.entry(t.Path))
	if err != nil {
		return err
	}
	if name == "" || (t.Synced != nil && name == path.Base(original)) {
		t.Outcome = syncs.Ignored
	}
	t.Succeed(t.Outcome, nil)
	return nil
}
