package syncio

import (
	"context"

	"godwit/storage/filecopy"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// preparer prepares the destination for an entry's copy, and explains any conflicts.
type preparer struct {
	*page
	backups backupMaker
}

// makeRoom prepares the destination for a write. It calls the Guard hook, creates local folders, and backs up the
// existing file if backups are enabled. If a file is about to replace a local symlink, it removes the symlink.
// maybeWritten is true if an earlier attempt may have replaced the file.
func (p *preparer) makeRoom(ctx context.Context, e *plan.Entry, maybeWritten bool) error {
	if err := p.prepareFolder(ctx, e); err != nil || e.Destination == nil {
		return err
	}
	if e.Destination.Kind == content.Special {
		return errcode.Errorf(errcode.DestExists, "the destination is a device, a pipe or a socket")
	}
	x := p.destination
	replacesLocalLink := x.Local != nil && e.Destination.Kind == content.Link
	if !p.rules.Backups && !replacesLocalLink {
		return nil
	}
	now, err := x.Stat(ctx, e.Path)
	if err != nil || now == nil {
		return err
	}
	if err := x.CheckDispensable(e.Path); err != nil {
		return err
	}
	if p.needsBackup(e, now, maybeWritten) {
		if err := p.backups.backUp(ctx, e.Path, e.Destination.Kind, now); err != nil {
			return err
		}
	}
	fileReplacesLink := now.Kind == content.Link && e.Source.Kind != content.Link
	if x.Local != nil && fileReplacesLink {
		return x.Local.Unlink(ctx, x.At(e.Path))
	}
	return nil
}

// needsBackup reports whether the destination file, whose version is now, must be backed up before e replaces it.
func (p *preparer) needsBackup(e *plan.Entry, now *content.Version, maybeWritten bool) bool {
	if !p.rules.Backups {
		return false
	}
	if !maybeWritten || p.rules.KeepsAllBackups() {
		return true
	}
	// After an interruption, the destination may already be the new file. Do not back it up then,
	// because that would overwrite the backup of the old file.
	return filetree.Matches(e.Destination, now) || now.Size != e.Source.Size
}

// prepareFolder is the part of makeRoom that does not touch an existing file.
func (p *preparer) prepareFolder(ctx context.Context, e *plan.Entry) error {
	if err := p.guard.check(ctx); err != nil {
		return err
	}
	if err := p.checkFolderSpelling(ctx, e); err != nil {
		return err
	}
	return p.destination.prepareFolders(ctx, e.Path, p.source, e.Path, p.rules.Perms)
}

func (p *preparer) checkWritable(ctx context.Context, e *plan.Entry, maybeWritten bool) error {
	if err := p.prepareFolder(ctx, e); err != nil {
		return err
	}
	to := p.target(e, maybeWritten)
	to.Replace = true // the real write handles servers without conditional writes
	to.Size = content.UnknownSize
	if p.destination.Local != nil {
		to.Size = 0
	}
	return filecopy.CheckWritable(ctx, to)
}
