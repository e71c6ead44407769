package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// This file renames files for a move within one disk or server.

// checkRenames disables renaming if files cannot be renamed between the two folders.
func (p *pair) checkRenames() {
	p.rules.Renames = p.rules.Renames && filemove.CanRename(p.source.movable(""), p.destination.movable(""))
	p.destination.clonesFolders = p.rules.Renames
}

// cloneFolders creates a path's missing ancestor folders with the owners and modes that they have in model.
func (x *side) cloneFolders(ctx context.Context, path string, model *side) error {
	for folder := range foldersOf(path) {
		cloner, ok := x.fromAbove(folder).Backend.(backend.FolderCloner)
		if !ok {
			return nil
		}
		clone := func() error { return cloner.CloneFolder(ctx, model.At(folder), x.At(folder)) }
		if err := x.cloned.do(ctx, folder, clone); err != nil {
			return err
		}
	}
	return nil
}

// fromAbove returns path as a [filemove.File], like movable. If path is the root folder of x, the File accesses it from
// outside, so that the folder itself can be created or renamed.
func (x *side) fromAbove(path string) filemove.File {
	f := x.movable(path)
	if path == "" && x.Local != nil {
		f.Backend = x.WholeLocal
	}
	return f
}

// renamer moves a file by renaming it.
type renamer struct{ *applier }

// renameOrCopy executes the Copy action for a move.
func (r renamer) renameOrCopy(ctx context.Context, e *plan.Entry) error {
	if r.rules.Renames {
		if err := r.rename(ctx, e); !errcode.Has(err, errcode.NotRenamed) {
			return r.preparer.explainObstacle(ctx, e, err)
		}
	}
	if r.rules.Stability.ByAge && r.rules.Renames && e.Source.Kind == content.Regular {
		if err := r.stability.awaitStable(ctx, e); err != nil || e.Action != plan.Copy {
			return err
		}
	}
	return r.copy(ctx, e)
}

// rename finishes the entry, or fails with source.not_renamed if the file must be copied instead.
func (r renamer) rename(ctx context.Context, e *plan.Entry) error {
	verified, err := r.examineSource(ctx, e)
	if err != nil || e.Action != plan.Copy {
		return err
	}
	if err := r.source.CheckDispensable(e.Path); err != nil {
		return err
	}
	if err := r.preparer.makeRoom(ctx, e, r.attempt.maybeWritten); err != nil {
		return err
	}
	if r.destination.Local != nil {
		r.attempt.item.AwaitDisk(ctx) // many files share a flush
	}
	replace := e.Destination != nil && e.Source.Kind == content.Regular
	lasting, done := r.publishing(ctx)
	defer done()
	if err := filemove.Rename(lasting, r.source.movable(e.Path), r.destination.movable(e.Path), replace); err != nil {
		return r.renameFailed(ctx, e, err)
	}
	r.rules.EndRenamed(e, *e.Source)
	if verified != nil {
		e.Synced.CRC64 = verified.CRC64
		e.Synced.HasCRC64 = true
	}
	return nil
}

// renameFailed returns the rename's error, or nil if the rename took effect despite being reported as rejected.
func (r renamer) renameFailed(ctx context.Context, e *plan.Entry, cause error) error {
	if !errcode.Has(cause, errcode.NotRenamed) {
		return cause
	}
	if err := r.attempt.item.Connect(ctx); err != nil {
		return err
	}
	if err := r.recovery.findRenamed(ctx, e); err != nil || e.Renamed {
		return err
	}
	return cause
}

// examineSource is called before a file is renamed. If the source has changed since planning, it postpones the entry.
// It reads the source and returns its digest if a checksum is declared, or if the source is a small local file that
// will be listed in an event.
func (r renamer) examineSource(ctx context.Context, e *plan.Entry) (*filetree.Digest, error) {
	if e.Source.Kind != content.Regular {
		return nil, nil
	}
	now, err := r.source.Stat(ctx, e.Path)
	switch {
	case err != nil && !filetree.IsRefused(err):
		return nil, err
	case now == nil:
		return nil, errcode.Errorf(errcode.NotRenamed, "source not found")
	case !e.Source.EqualAfterRename(now):
		return nil, r.stability.leaveUnstable(ctx, e, *now)
	}
	announced := r.spec.Task != nil && r.source.Local != nil && e.Source.Size <= plan.LargeFile
	if !announced && r.spec.Checksums[e.Path].Algorithm == "" {
		return nil, nil
	}
	read, err := r.reader.readSource(ctx, e)
	if err != nil {
		return nil, r.reader.sourceFailed(ctx, e, err)
	}
	if !e.Source.EqualAfterRename(&read.Version) {
		return nil, r.stability.leaveUnstable(ctx, e, read.Version)
	}
	return &read, nil
}
