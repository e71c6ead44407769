package syncio

import (
	"context"
	"errors"
	"path"

	"godwit/storage/filemove"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// sourceRemover removes or archives the source of a moved file.
type sourceRemover struct {
	*prover
	// archive is the archive folder, or nil.
	archive *side
}

// removeSource executes the pending removal of a source.
func (r *sourceRemover) removeSource(ctx context.Context, e *plan.Entry) error {
	intact, err := r.checkCopy(ctx, e, e.Path)
	if err != nil {
		return err
	}
	if !intact {
		return r.keepSource(ctx, e)
	}
	switch err := r.take(ctx, e, e.Path); {
	case errors.Is(err, filemove.ErrCopyLost):
		e.LoseCopy()
	case errcode.Has(err, errcode.SourceChanged):
		e.Supersede(plan.Unstable)
	// The destination turned out to be the source itself. Drop the record of the copy, so that no later run removes the
	// source because of it.
	case errcode.Has(err, errcode.DestInvalid):
		e.Synced = nil
		return err
	case err != nil:
		return err
	default:
		e.Stripped = e.Stripped || r.losesTime(e)
		e.EndRemoved()
	}
	return nil
}

// losesTime reports whether removing the source loses the file's modification time. An archived source keeps its time.
func (r *sourceRemover) losesTime(e *plan.Entry) bool {
	return e.Copied && r.archive == nil && filemove.LostTime(&e.Synced.Source, &e.Synced.Destination, r.destination.Scheme)
}

// keepSource finishes an entry whose copy is missing or corrupt, leaving the source in place. If an earlier run already
// removed the source without recording it, the entry is cleared.
func (r *sourceRemover) keepSource(ctx context.Context, e *plan.Entry) error {
	if !e.ArrivedIn(r.rules.Run) {
		source, err := r.source.Stat(ctx, e.Path)
		if err != nil {
			return err
		}
		if source == nil {
			*e = plan.Entry{Path: e.Path}
			return nil
		}
	}
	e.LoseCopy()
	return nil
}

// take removes or archives the source at path, if its content matches e.Synced.
func (r *sourceRemover) take(ctx context.Context, e *plan.Entry, path string) error {
	if err := r.source.CheckDispensable(path); err != nil {
		return err
	}
	was := e.Synced
	source := filemove.Copied{File: r.source.movable(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.StaysAside = true
	source.OnlyAside = !e.IsRemoving()
	if e.ArrivedIn(r.rules.Run) {
		source.Version.Seen = r.rules.Started
	}
	// Set source.Copy even if the recipient may have removed the copy, so that the removal can detect a destination
	// that is just a link to the source.
	source.Copy = r.destination.movable(path)
	source.CopyMayBeGone = r.rules.CopyMayBeGone(e)
	if err := r.guard.check(ctx); err != nil {
		return err
	}
	if r.archive == nil && !source.CopyMayBeGone {
		return filemove.RemoveDuplicate(ctx, source, e.Outcome != plan.New)
	}
	if r.archive == nil {
		return filemove.Remove(ctx, source)
	}
	if r.archive.HiddenPart(path) != "" {
		return errcode.Errorf(errcode.PathDenied, "archive path is reserved by godwit or belongs to another namespace; exclude the file")
	}
	if err := r.archive.prepareFolders(ctx, path, r.source, path, false); err != nil {
		return err
	}
	return filemove.Archive(ctx, source, r.targetIn(r.archive, path))
}

// finishRemoval removes a source file that an earlier run copied from path and renamed to NAME.godwit-TAG.moving. If
// its content differs from what was copied, it is renamed back instead. finishRemoval must be called before e.Synced is
// overwritten, because that is the only record of the copy; without it, the file would be renamed back and delivered
// again.
func (r *sourceRemover) finishRemoval(ctx context.Context, e *plan.Entry, path string) (restored bool, err error) {
	if !e.Synced.AllowsRemoval() || r.preview {
		return false, nil
	}
	if intact, err := r.checkCopy(ctx, e, path); err != nil || !intact {
		return false, err
	}
	err = r.take(ctx, e, path)
	if errcode.Has(err, errcode.SourceChanged) {
		return true, nil
	}
	return false, err
}

// restore executes the Restore action, which renames a file back from its temporary name. The file is then left for the
// next run, unless this run has an entry for the original name that removes it.
func (r *sourceRemover) restore(ctx context.Context, e *plan.Entry) error {
	original, _ := filemove.Original(e.Path)
	switch restored, err := r.finishRemoval(ctx, e, original); {
	case errcode.Has(err, errcode.NotRemoved):
		// It is safe to clear Synced, because the entry for the file's original name still records the copy.
		e.Synced = nil
		return err
	case err != nil:
		return err
	case restored:
		e.Succeed(e.Outcome, nil)
		return nil
	}
	if e.Synced == nil {
		filemove.AwaitRemoval(ctx, r.source.movable(e.Path))
	}
	if err := r.guard.check(ctx); err != nil {
		return err
	}
	name, err := filemove.Restore(ctx, r.source.movable(e.Path))
	if err != nil {
		return err
	}
	hasOwnEntry := e.Synced != nil && name == path.Base(original)
	if name == "" || hasOwnEntry {
		e.Outcome = plan.Ignored
	}
	e.Succeed(e.Outcome, nil)
	return nil
}
