package syncio

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// copier copies a small file or a symlink, and prepares the transfer of a large file.
type copier struct {
	*page
	attempt   *attempt
	preparer  *preparer
	reader    *reader
	verifier  *verifier
	stability *stability
	newer     *newerCheck
	memory    filecopy.Memory
	learned   *learned
	// alternate selects which of the two temporary file names the next write uses; see [filecopy.Target.Alternate].
	alternate bool
	// keptAll is set if the copy has all the attributes of its source.
	keptAll bool
	// verified is set if the store confirmed the copy's checksum.
	verified bool
}

// copy executes the Copy action. For a large file, the action stays pending and the caller must copy it.
func (c *copier) copy(ctx context.Context, e *plan.Entry) error {
	switch {
	case e.Source.Kind == content.Link:
		return c.preparer.explainObstacle(ctx, e, c.copyLink(ctx, e))
	case e.Source.Size > plan.LargeFile:
		if err := c.reader.refuseLargePage(ctx, e); err != nil {
			return err
		}
		return c.prepareLarge(ctx, e)
	}
	if copied, err := c.copyOnServer(ctx, e); copied || err != nil {
		return err
	}
	c.reader.copying = true
	source, err := c.reader.openSource(ctx, e)
	c.reader.copying = false
	switch {
	case errors.Is(err, backend.ErrDeclined):
		return c.copyDeclined(ctx, e)
	case err != nil:
		return c.reader.sourceFailed(ctx, e, err)
	case c.isUnplanned(e, *cmp.Or(c.reader.described, &source.Version)):
		source.Close()
		return c.stability.leaveOpened(ctx, e, source.Version)
	}
	var file *filecopy.File
	if source.Size <= plan.LargeFile {
		file, err = filecopy.Load(ctx, c.memory, source.Reader())
		defer file.Release()
	}
	source.Close()
	switch {
	case source.Size > plan.LargeFile, errors.Is(err, filecopy.ErrTooLarge):
		e.Source = new(filetree.Recorded(e.Source, source.Version))
		return c.prepareLarge(ctx, e)
	case err != nil:
		return c.reader.sourceFailed(ctx, e, err)
	}
	if now := c.policy.changedSince(ctx, c.pair, e, source.Version); now != nil {
		return c.stability.leaveUnstable(ctx, e, *now)
	}
	if c.destination.Local != nil {
		c.attempt.item.AwaitDisk(ctx)
	}
	c.noteAttributes(&source.File)
	read := filetree.Digest{Version: source.Version, CRC64: file.CRC64()}
	err = c.write(ctx, e, file, read, source.Metadata())
	switch {
	case errors.Is(err, errTruncated):
		return leftTruncated()
	case err != nil && backend.AsError(err).Code == errcode.DestExists:
		c.keptAll = false
		err = c.verifier.existing(ctx, e, read)
	}
	return c.preparer.explainObstacle(ctx, e, err)
}

func (c *copier) copyLink(ctx context.Context, e *plan.Entry) error {
	x := c.destination
	if x.Local == nil || e.Source.ETag == "" {
		return errcode.Errorf(errcode.PathInvalid, "symlinks can be preserved only between local folders")
	}
	if c.leadsToDestination(e) {
		return errcode.Errorf(errcode.DestExists, "source is a symlink to the destination file; remove or exclude the symlink")
	}
	if err := c.preparer.makeRoom(ctx, e, c.attempt.maybeWritten); err != nil {
		return err
	}
	err := x.Local.PutLink(ctx, x.At(e.Path), e.Source.ETag, c.token(e.Path), e.Destination != nil)
	if errors.Is(err, syscall.EPERM) || errors.Is(err, errors.ErrUnsupported) { // as on FAT and many SMB shares
		if _, err := os.Stat(c.source.Name(e.Path)); err != nil && c.rules.DefaultLinks && e.Destination == nil {
			e.Skip()
			return nil
		}
		return errcode.Errorf(errcode.PathInvalid, "destination does not support symlinks; "+
			"copy their targets with --links follow or follow-all, or leave them out with --links skip")
	}
	if err != nil {
		noteWrite(e, err)
		return err
	}
	e.Succeed(e.Outcome, c.rules.InSync(*e.Source, *e.Source))
	return nil
}

// leadsToDestination reports whether the local source symlink points to the destination file.
func (c *copier) leadsToDestination(e *plan.Entry) bool {
	if e.Destination == nil {
		return false
	}
	target, err := filepath.EvalSymlinks(c.source.Name(e.Path))
	return err == nil && target == filepath.Join(c.destination.RealPath, e.Path)
}

// copyOnServer performs a server-side copy if the source and destination are on the same S3 server and the content does
// not have to be read. If the server rejects it, the file is copied as usual.
func (c *copier) copyOnServer(ctx context.Context, e *plan.Entry) (copied bool, err error) {
	template := &c.spec.Template
	_, copies := c.destination.Backend.(backend.Copier)
	possible := copies && template.Source.SharesStore(template.Destination) && e.Source.ETag != ""
	mustRead := c.spec.Checksums[e.Path].Algorithm != "" || template.HasRateLimit()
	if !possible || mustRead || c.learned.noServerCopy.Load() || c.attempt.maybeWritten {
		return false, nil
	}
	if err := c.preparer.makeRoom(ctx, e, c.attempt.maybeWritten); err != nil {
		return false, err
	}
	to := c.target(e, c.attempt.maybeWritten)
	to.Size = content.UnknownSize
	if err := c.inherit(ctx, e, &to); err != nil {
		return false, err
	}
	ctx, done := c.publishing(ctx)
	defer done()
	info, err := filecopy.OnServer(ctx, c.source.file(e.Path, e.Source), to)
	noteWrite(e, err)
	if err != nil || info.ETag == "" {
		if errors.Is(err, storage.ErrUnsupported) || errors.Is(err, backend.ErrNotPermitted) {
			c.learned.noServerCopy.Store(true)
		}
		c.attempt.maybeWritten = true
		return false, nil
	}
	sameChecksum := e.Source.MD5() != "" && info.ETag == e.Source.ETag
	c.succeedUnread(e, e.Source, info)
	if sameChecksum { // the store computed both, so looking the objects up would prove nothing more
		e.Synced.MarkProven()
	}
	return true, nil
}

// copyDeclined continues the Copy action after the source was left unopened because it has changed or may be large. It
// postpones a changed file, and otherwise prepares to copy the file as a large one.
func (c *copier) copyDeclined(ctx context.Context, e *plan.Entry) error {
	if c.isUnplanned(e, *c.reader.described) {
		return c.stability.leaveUnstable(ctx, e, *c.reader.described)
	}
	if c.reader.described.Size >= 0 {
		e.Source = new(filetree.Recorded(e.Source, *c.reader.described))
	}
	return c.prepareLarge(ctx, e)
}
