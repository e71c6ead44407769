package syncio

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// copier copies a small file or a link, and prepares the transfer of a large file.
type copier struct {
	*entry
	preparer  *preparer
	reader    *reader
	verifier  *verifier
	stability *stability
	memory    filecopy.Memory
	learned   *learned
	// keptAll is set if the copy has all the attributes of its source.
	keptAll bool
	// verified is set if the store has confirmed a checksum of the copy.
	verified bool
}

// copy executes the action Copy. For a large file, which the caller must copy, the action stays
// pending.
func (c *copier) copy(ctx context.Context) error {
	switch {
	case c.Source.Kind == content.Link:
		return c.preparer.explainObstacle(ctx, c.copyLink(ctx))
	case c.Source.Size > syncs.LargeFile:
		if err := c.reader.refuseLargePage(ctx); err != nil {
			return err
		}
		return c.prepareLarge(ctx)
	}
	if copied, err := c.copyOnServer(ctx); copied || err != nil {
		return err
	}
	c.reader.copying = true
	source, err := c.reader.openSource(ctx)
	c.reader.copying = false
	switch {
	case errors.Is(err, backend.ErrDeclined):
		return c.copyDeclined(ctx)
	case err != nil:
		return c.reader.sourceFailed(ctx, err)
	case c.isUnplanned(*cmp.Or(c.reader.described, &source.Version)):
		source.Close()
		return c.stability.leaveOpened(ctx, source.Version)
	}
	var file *filecopy.File
	if source.Size <= syncs.LargeFile {
		file, err = filecopy.Load(ctx, c.memory, source.Reader())
		defer file.Release()
	}
	source.Close()
	switch {
	case source.Size > syncs.LargeFile, errors.Is(err, filecopy.ErrTooLarge):
		c.Source = new(filetree.Recorded(c.Source, source.Version))
		return c.prepareLarge(ctx)
	case err != nil:
		return c.reader.sourceFailed(ctx, err)
	}
	if now := c.stability.changedSince(ctx, source.Version); now != nil {
		return c.stability.leaveUnstable(ctx, *now)
	}
	if c.destination.Local != nil {
		c.item.AwaitDisk(ctx)
	}
	c.noteAttributes(&source.File)
	read := filetree.Digest{Version: source.Version, CRC64: file.CRC64()}
	err = c.write(ctx, file, read, source.Metadata())
	switch {
	case errors.Is(err, errTruncated):
		return leftTruncated()
	case err != nil && backend.AsError(err).Code == errcode.DestExists:
		c.keptAll = false
		err = c.verifier.existing(ctx, read)
	}
	return c.preparer.explainObstacle(ctx, err)
}

func (c *copier) copyLink(ctx context.Context) error {
	x := c.destination
	if x.Local == nil || c.Source.ETag == "" {
		return errcode.Errorf(errcode.PathInvalid, "links can be kept only between local folders")
	}
	if c.leadsToDestination() {
		return errcode.Errorf(errcode.DestExists, "the source is a symbolic link to the file that it would replace; remove or exclude the link")
	}
	if err := c.preparer.makeRoom(ctx); err != nil {
		return err
	}
	if err := x.Local.PutLink(ctx, x.At(c.Path), c.Source.ETag, c.token(c.Path), c.Destination != nil); err != nil {
		c.noteWrite(err)
		return err
	}
	c.Succeed(c.Outcome, c.rules.InSync(*c.Source, *c.Source))
	return nil
}

// leadsToDestination reports whether the destination is the target of the local link at the source.
func (c *copier) leadsToDestination() bool {
	if c.Destination == nil {
		return false
	}
	target, err := filepath.EvalSymlinks(c.source.Name(c.Path))
	return err == nil && target == filepath.Join(c.destination.RealPath, c.Path)
}

// copyOnServer lets an S3 server copy the file, if both ends are on that server and the content
// does not have to be read. After a refusal the content is copied as usual.
func (c *copier) copyOnServer(ctx context.Context) (copied bool, err error) {
	template := &c.spec.Template
	_, copies := c.destination.Backend.(backend.Copier)
	possible := copies && template.Source.SharesStore(template.Destination) && c.Source.ETag != ""
	mustRead := c.spec.Checksums[c.Path].Algorithm != "" || template.HasRateLimit()
	if !possible || mustRead || c.learned.noServerCopy.Load() || c.maybeWritten {
		return false, nil
	}
	if err := c.preparer.makeRoom(ctx); err != nil {
		return false, err
	}
	to := c.target()
	to.Size = content.UnknownSize
	if err := c.inherit(ctx, &to); err != nil {
		return false, err
	}
	info, err := filecopy.OnServer(ctx, c.source.file(c.Path, c.Source), to)
	c.noteWrite(err)
	if err != nil || info.ETag == "" {
		if errors.Is(err, storage.ErrUnsupported) || errors.Is(err, backend.ErrNotPermitted) {
			c.learned.noServerCopy.Store(true)
		}
		c.maybeWritten = true
		return false, nil
	}
	c.succeedUnread(c.Source, info)
	return true, nil
}

// copyDeclined continues the action Copy after beforeOpen has declined the source.
func (c *copier) copyDeclined(ctx context.Context) error {
	if c.isUnplanned(*c.reader.described) {
		return c.stability.leaveUnstable(ctx, *c.reader.described)
	}
	if c.reader.described.Size >= 0 {
		c.Source = new(filetree.Recorded(c.Source, *c.reader.described))
	}
	return c.prepareLarge(ctx)
}
