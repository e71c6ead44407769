package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file renames the files of a move within one place.

// checkRenames turns renaming off if the two folders cannot do it.
func (p *pair) checkRenames() {
	p.rules.Renames = p.rules.Renames && filemove.CanRename(p.source.movable(""), p.destination.movable(""))
	p.destination.clonesFolders = p.rules.Renames
}

// cloneFolders creates the missing folders above a path with the owners and modes that they have in model.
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

// fromAbove is like movable, but can also create and rename the folder of the side itself.
func (x *side) fromAbove(path string) filemove.File {
	f := x.movable(path)
	if path == "" && x.Local != nil {
		f.Backend = x.WholeLocal
	}
	return f
}

// rename ends the entry, or fails with source.not_renamed if the file is left to a copy.
func (m *mover) rename(ctx context.Context) error {
	verified, err := m.examineSource(ctx)
	if err != nil || m.Action != syncs.Copy {
		return err
	}
	if err := m.source.CheckDispensable(m.Path); err != nil {
		return err
	}
	if err := m.preparer.makeRoom(ctx); err != nil {
		return err
	}
	if m.destination.Local != nil {
		m.item.AwaitDisk(ctx) // many files share a flush
	}
	replace := m.Destination != nil && m.Source.Kind == content.Regular
	if err := filemove.Rename(ctx, m.source.movable(m.Path), m.destination.movable(m.Path), replace); err != nil {
		return m.renameFailed(ctx, err)
	}
	m.rules.EndRenamed(&m.Entry, *m.Source)
	if verified != nil {
		m.Synced.CRC64 = verified.CRC64
		m.Synced.HasCRC64 = true
	}
	return nil
}

// renameFailed returns the error of a rename, unless that has succeeded in spite of a refusal.
func (m *mover) renameFailed(ctx context.Context, cause error) error {
	if !errcode.Has(cause, errcode.NotRenamed) {
		return cause
	}
	if err := m.item.Connect(ctx); err != nil {
		return err
	}
	if err := m.recovery.findRenamed(ctx); err != nil || m.Renamed {
		return err
	}
	return cause
}

// examineSource ends the entry unless its source has the planned version. It reads the source, and returns its
// digest, if a checksum is declared, or for the event that names a small local file.
func (m *mover) examineSource(ctx context.Context) (*filetree.Digest, error) {
	if m.Source.Kind != content.Regular {
		return nil, nil
	}
	now, err := m.source.Stat(ctx, m.Path)
	switch {
	case err != nil && !filetree.IsRefused(err):
		return nil, err
	case now == nil:
		return nil, errcode.Errorf(errcode.NotRenamed, "the source cannot be found")
	case !m.Source.SurvivesAs(now):
		return nil, m.stability.leaveUnstable(ctx, *now)
	}
	announced := m.spec.Task != nil && m.source.Local != nil && m.Source.Size <= syncs.LargeFile
	if !announced && m.spec.Checksums[m.Path].Algorithm == "" {
		return nil, nil
	}
	read, err := m.reader.readSource(ctx)
	if err != nil {
		return nil, m.reader.sourceFailed(ctx, err)
	}
	if !m.Source.SurvivesAs(&read.Version) {
		return nil, m.stability.leaveUnstable(ctx, read.Version)
	}
	return &read, nil
}
