package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// sourceRemover proves the copy of a moved file, and removes or archives its source.
type sourceRemover struct {
	*entry
	// archive is the archive folder, or nil.
	archive *side
}

// removeSource executes the action RemoveSource.
func (r *sourceRemover) removeSource(ctx context.Context) error {
	intact, err := r.checkCopy(ctx, r.Path)
	if err != nil {
		return err
	}
	if !intact {
		return r.keepSource(ctx)
	}
	switch err := r.take(ctx, r.Path); {
	case errors.Is(err, filemove.ErrCopyLost):
		r.LoseCopy()
	case errcode.Has(err, errcode.SourceChanged):
		r.Supersede(syncs.Unstable)
	case errcode.Has(err, errcode.DestInvalid): // the copy is the source itself
		r.Synced = nil
		return err
	case err != nil:
		return err
	default:
		r.EndRemoved()
	}
	return nil
}

// keepSource ends an entry whose copy is lost. If an earlier run has removed the source without recording
// that, nothing is left to do.
func (r *sourceRemover) keepSource(ctx context.Context) error {
	if !r.ArrivedIn(r.rules.Run) {
		source, err := r.source.Stat(ctx, r.Path)
		if err != nil {
			return err
		}
		if source == nil {
			r.Entry = syncs.Entry{Path: r.Path}
			return nil
		}
	}
	r.LoseCopy()
	return nil
}

// checkCopy reports whether the copy is still there, or is the recipient's by now.
func (r *sourceRemover) checkCopy(ctx context.Context, path string) (intact bool, err error) {
	if !r.rules.MustLookAtCopy(&r.Entry) {
		return true, nil
	}
	collectable := r.rules.Collectable(&r.Entry)
	now, err := r.destination.Stat(ctx, path)
	if err != nil || now == nil {
		return collectable, err
	}
	if r.Outcome == syncs.Adopted && now.Kind == content.Regular {
		if err := r.flushCopy(ctx); err != nil {
			return false, err
		}
	}
	if now.Kind != content.Regular || r.Synced.Source.Kind != content.Regular {
		return r.Synced.Destination.Compare(now) != content.Unequal, nil
	}
	if !r.rules.MustProveCopy(&r.Entry, now) {
		return true, nil
	}
	switch err := r.prove(ctx, path, false); {
	case errors.Is(err, filemove.ErrCopyLost) && collectable:
		now, err := r.destination.Stat(ctx, path)
		return now == nil, err
	case errors.Is(err, filemove.ErrCopyLost), errors.Is(err, filemove.ErrDamaged):
		return false, nil
	default:
		return err == nil, err
	}
}

// flushCopy makes a copy durable that this attempt has not written.
func (e *entry) flushCopy(ctx context.Context) error {
	return filemove.Flush(ctx, e.destination.movable(e.Path))
}

// take removes or archives the source at a path, if it has the content in the field Synced.
func (r *sourceRemover) take(ctx context.Context, path string) error {
	if err := r.source.CheckDispensable(path); err != nil {
		return err
	}
	was := r.Synced
	source := filemove.Copied{File: r.source.movable(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.StaysAside = true
	source.OnlyAside = !r.IsRemoving()
	if r.ArrivedIn(r.rules.Run) {
		source.Version.Seen = r.rules.Started
	}
	source.Copy = r.destination.movable(path) // it may be a link to the source
	source.Collectable = r.rules.Collectable(&r.Entry)
	if err := r.guard.check(ctx); err != nil {
		return err
	}
	if r.archive == nil && !source.Collectable {
		return filemove.RemoveDuplicate(ctx, source, r.Outcome != syncs.New)
	}
	if r.archive == nil {
		return filemove.Remove(ctx, source)
	}
	if r.archive.HiddenPart(path) != "" {
		return errcode.Errorf(errcode.PathDenied, "this path of the archive folder belongs to godwit or to another namespace; exclude the file")
	}
	if err := r.archive.prepareFolders(ctx, path, r.source, path, false); err != nil {
		return err
	}
	return filemove.Archive(ctx, source, r.targetIn(r.archive, path))
}

// finishRemoval removes the source that an earlier run has delivered from a path and left aside. Without
// the field Synced that file would arrive again. If it has other content, it is restored.
func (r *sourceRemover) finishRemoval(ctx context.Context, path string) (restored bool, err error) {
	if !r.rules.RemoveSource || !r.Synced.AllowsRemoval() || r.preview {
		return false, nil
	}
	if intact, err := r.checkCopy(ctx, path); err != nil || !intact {
		return false, err
	}
	err = r.take(ctx, path)
	if errcode.Has(err, errcode.SourceChanged) {
		return true, nil
	}
	return false, err
}

// restore executes the action Restore. A file that gets its name back is left to the next run, unless the
// entry of that name removes it.
func (r *sourceRemover) restore(ctx context.Context) error {
	original, _ := filemove.Original(r.Path)
	switch restored, err := r.finishRemoval(ctx, original); {
	case errcode.Has(err, errcode.NotRemoved):
		r.Synced = nil // the entry of the former name keeps it
		return err
	case err != nil:
		return err
	case restored:
		r.Succeed(r.Outcome, nil)
		return nil
	}
	if r.Synced == nil {
		filemove.AwaitRemoval(ctx, r.source.movable(r.Path))
	}
	if err := r.guard.check(ctx); err != nil {
		return err
	}
	name, err := filemove.Restore(ctx, r.source.movable(r.Path))
	if err != nil {
		return err
	}
	if name == "" || (r.Synced != nil && name == path.Base(original)) {
		r.Outcome = syncs.Ignored
	}
	r.Succeed(r.Outcome, nil)
	return nil
}
