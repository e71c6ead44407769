package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file renames the files of a move within one place.

// checkRenames turns renaming off if the two folders cannot do it.
func (s *Syncer) checkRenames() {
	s.rules.Renames = s.rules.Renames && filemove.CanRename(s.source.entry(""), s.destination.entry(""))
	s.destination.clonesFolders = s.rules.Renames
}

// cloneFolders creates the missing folders above a path with the owners and modes that they have in model.
func (x *end) cloneFolders(ctx context.Context, path string, model *end) error {
	for folder := range foldersOf(path) {
		cloner, ok := x.fromAbove(folder).Backend.(backend.FolderCloner)
		if !ok {
			return nil
		}
		clone := func() error { return cloner.CloneFolder(ctx, model.at(folder), x.at(folder)) }
		if err := x.cloned.do(ctx, folder, clone); err != nil {
			return err
		}
	}
	return nil
}

// fromAbove is like entry, but can also create and rename the folder of the end itself.
func (x *end) fromAbove(path string) filemove.File {
	f := x.entry(path)
	if path == "" && x.local != nil {
		f.Backend = x.wholeLocal
	}
	return f
}

// renameOrCopy executes the action Copy.
func (t *task) renameOrCopy(ctx context.Context) error {
	if t.rules.Renames {
		if err := t.rename(ctx); !errcode.Has(err, errcode.NotRenamed) {
			return t.explainObstacle(ctx, err)
		}
	}
	if t.Source.Kind == content.Link && t.rules.Links != syncs.LinksKeep {
		t.Skip()
		return nil
	}
	return t.copy(ctx)
}

// rename ends the entry, or fails with source.not_renamed if the file is left to a copy.
func (t *task) rename(ctx context.Context) error {
	verified, err := t.examineSource(ctx)
	if err != nil || t.Action != syncs.Copy {
		return err
	}
	if err := t.source.checkDispensable(t.Path); err != nil {
		return err
	}
	if err := t.makeRoom(ctx); err != nil {
		return err
	}
	if t.destination.local != nil {
		t.disconnect() // many files share a flush
	}
	replace := t.Destination != nil && t.Source.Kind == content.Regular
	if err := filemove.Rename(ctx, t.source.entry(t.Path), t.destination.entry(t.Path), replace); err != nil {
		return t.renameFailed(ctx, err)
	}
	t.rules.EndRenamed(&t.Entry, *t.Source)
	if verified != nil {
		t.Synced.CRC64 = verified.crc
		t.Synced.HasCRC64 = true
	}
	return nil
}

// renameFailed returns the error of a rename, unless that has succeeded in spite of a refusal.
func (t *task) renameFailed(ctx context.Context, cause error) error {
	if !errcode.Has(cause, errcode.NotRenamed) {
		return cause
	}
	if err := t.connect(ctx); err != nil {
		return err
	}
	if err := t.findRenamed(ctx); err != nil || t.Renamed {
		return err
	}
	return cause
}

// examineSource ends the entry unless its source has the planned version. It reads the source, and returns its
// digest, if a checksum is declared, or for the event that names a small local file.
func (t *task) examineSource(ctx context.Context) (*digest, error) {
	if t.Source.Kind != content.Regular {
		return nil, nil
	}
	now, err := t.source.stat(ctx, t.Path)
	switch {
	case err != nil && !isRefused(err):
		return nil, err
	case now == nil:
		return nil, errcode.Errorf(errcode.NotRenamed, "the source cannot be found")
	case !t.Source.SurvivesAs(now):
		return nil, t.leaveUnstable(ctx, *now)
	}
	announced := t.spec.Task != nil && t.source.local != nil && t.Source.Size <= syncs.LargeFile
	if !announced && t.spec.Checksums[t.Path].Algorithm == "" {
		return nil, nil
	}
	read, err := t.readSource(ctx)
	if err != nil {
		return nil, t.sourceFailed(ctx, err)
	}
	if !t.Source.SurvivesAs(&read.version) {
		return nil, t.leaveUnstable(ctx, read.version)
	}
	return &read, nil
}

// findRenamed ends the entry if an earlier attempt has renamed its source, unless another file has taken
// the former name.
func (t *task) findRenamed(ctx context.Context) error {
	replaced := t.listedDestination
	wasThere := replaced != nil && !t.rules.MayReplace() && t.Source.SurvivesAs(replaced)
	if !t.rules.Renames || wasThere {
		return nil
	}
	renamed, err := filemove.IsRenamed(ctx, t.source.entry(t.Path), t.destination.entry(t.Path), *t.Source)
	if errcode.Has(err, errcode.SourceChanged) {
		return nil
	}
	if err != nil || !renamed {
		return err
	}
	t.Outcome = syncs.New
	if replaced != nil {
		t.Outcome = syncs.Changed
	}
	t.rules.EndRenamed(&t.Entry, *t.Source)
	return nil
}
