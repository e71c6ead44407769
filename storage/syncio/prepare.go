package syncio

import (
	"context"

	"godwit/storage/filecopy"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// preparer makes room for the copy of an entry, and explains what is in its way.
type preparer struct {
	*entry
	backups backupMaker
}

// makeRoom prepares the destination for a write. It calls the Guard hook, creates local folders, and
// backs up the existing file, if backups are enabled. If a file is about to replace a local symbolic
// link, it removes the link.
func (p *preparer) makeRoom(ctx context.Context) error {
	if err := p.prepareFolder(ctx); err != nil || p.Destination == nil {
		return err
	}
	if p.Destination.Kind == content.Special {
		return errcode.Errorf(errcode.DestExists, "the destination is a device, a pipe or a socket")
	}
	x := p.destination
	if !p.rules.Backups && (x.Local == nil || p.Destination.Kind != content.Link) {
		return nil
	}
	now, err := x.Stat(ctx, p.Path)
	if err != nil || now == nil {
		return err
	}
	if err := x.CheckDispensable(p.Path); err != nil {
		return err
	}
	// After an interruption, the destination may already be the new file. Do not back it up then,
	// because that would overwrite the backup of the old file.
	if p.rules.Backups && (!p.maybeWritten || p.rules.KeepsAllBackups() || filetree.Matches(p.Destination, now) || now.Size != p.Source.Size) {
		if err := p.backups.backUp(ctx, now); err != nil {
			return err
		}
	}
	if x.Local != nil && now.Kind == content.Link && p.Source.Kind != content.Link {
		return x.Local.Unlink(ctx, x.At(p.Path))
	}
	return nil
}

// prepareFolder is the part of makeRoom that leaves an existing file alone.
func (p *preparer) prepareFolder(ctx context.Context) error {
	if err := p.guard.check(ctx); err != nil {
		return err
	}
	if err := p.checkFolderSpelling(ctx); err != nil {
		return err
	}
	return p.destination.prepareFolders(ctx, p.Path, p.source, p.Path, p.rules.Perms)
}

func (p *preparer) checkWritable(ctx context.Context) error {
	if err := p.prepareFolder(ctx); err != nil {
		return err
	}
	to := p.target()
	to.Replace = true // the write deals with a server that has no conditions
	to.Size = content.UnknownSize
	if p.destination.Local != nil {
		to.Size = 0
	}
	return filecopy.CheckWritable(ctx, to)
}
