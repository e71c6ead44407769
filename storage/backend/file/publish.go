package file

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// Complete implements [backend.PartWriter].
//
// The steps are ordered so that the process may crash at any point and any process may repeat them. First the partial
// file is labeled with the token, synced, closed and verified. Then it is renamed to the object's name. If the system
// has no non-replacing rename, the partial file is hard-linked to that name and then unlinked; while both names exist,
// they refer to the same file. Finally the journal is removed and the folder is synced. Small files share both syncs.
//
// Afterwards an object is considered ours if its token, size and CRC-64 match opts. A file system without extended
// attributes stores no token, but a matching object is still exactly what Complete would have produced.
func (o *Backend) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "complete"
	defer o.convert(up.Name, &err)
	ctx, err = o.permit(ctx, backend.Change, place.FileURL(up.Name))
	if err != nil {
		return backend.Info{}, err
	}
	p, err := o.openUpload(ctx, op, up)
	if err != nil {
		return backend.Info{}, err
	}
	defer p.Close()
	p.uploadEnded(up.ID)
	if err := checkToken(op, up.Name, opts.Token); err != nil {
		return backend.Info{}, err
	}
	c := &publisher{o: o, objectFolder: p, op: op, up: up, opts: opts}
	defer c.close()
	c.file, err = p.openFile(up.ID, os.O_RDWR, 0)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = c.checkCompleted(ctx)
	case err != nil:
		err = noUpload(op, up, err)
	default:
		err = c.prepare(parts)
		if opts.Check {
			c.unverified = parts
		}
		if err == nil && c.sharesSync() {
			return c.finishInRound(ctx)
		}
		if err == nil {
			err = c.check(ctx)
		}
		if err == nil {
			err = o.syncs.Change(p, func() error { return c.publish(ctx) })
		}
	}
	if err != nil {
		return backend.Info{}, err
	}
	return c.finish()
}

// publisher moves a file to its final name. It holds the state of a single Complete or Put call.
type publisher struct {
	o *Backend
	*objectFolder
	op   string
	up   backend.Upload
	opts backend.CompleteOptions
	// file is the partial file, or the published object.
	file *os.File
	// unverified holds the parts that must be read again before the file is published.
	unverified []backend.Part
	// noJournal is true if there is no journal to remove.
	noJournal bool
	// labeled is true if the upload token was stored in the file's extended attributes during this call.
	labeled bool
}

func (c *publisher) close() {
	if c.file != nil {
		_ = c.file.Close()
		c.file = nil
	}
}

// closeWritten closes the partial file, because NFS and FUSE may not report write errors until close.
//
// A caching FUSE mount starts its upload after the last close. Renaming the file during that upload makes its timestamp
// unstable, which would cause a move to keep its source (see TestFileOnAMountIsNoCopy). On such mounts, c.file is set
// to a duplicate descriptor; elsewhere it is set to nil.
func (c *publisher) closeWritten() error {
	written := c.file
	c.file = nil
	if c.isView() {
		c.file = duplicate(written)
	}
	return written.Close()
}

// checkCompleted checks whether an earlier attempt of this upload has already published the file. It returns nil if so,
// and ErrNoUpload if not.
func (c *publisher) checkCompleted(ctx context.Context) error {
	info, err := c.lstat(c.base)
	if err != nil {
		return c.o.fail(c.op, c.up.Name, err)
	}
	if info != nil && info.Mode().IsRegular() && info.Size() == c.opts.Size {
		ours, err := c.isOurs(ctx)
		if err != nil {
			return c.o.fail(c.op, c.up.Name, err)
		}
		if ours {
			return nil
		}
	}
	return &storage.Error{Op: c.op, Name: c.up.Name, Kind: backend.ErrNoUpload}
}

// isOurs reports whether the published file is the result of this upload. It compares the token, if
// the file system has extended attributes. It also compares the content, which may have been
// changed after publishing.
func (c *publisher) isOurs(ctx context.Context) (bool, error) {
	var err error
	if c.file, err = c.openFile(c.base, os.O_RDONLY|nonBlock, 0); err != nil {
		return false, err
	}
	if label, supported := c.o.token(c.file, c.opts.Size); supported && label.token != c.opts.Token {
		return false, nil
	}
	buf, err := c.o.buffers.Get(ctx, backend.StreamBuffer)
	if err != nil {
		return false, err
	}
	defer c.o.buffers.Put(buf)
	sum, err := checksum(ctx, c.file, buf)
	return sum == (contentSum{c.opts.Size, c.opts.CRC64}), err
}

// prepare compares parts with the journal, and sets the partial file's final size, times and mode. It also syncs the
// file, unless a round does that.
func (c *publisher) prepare(parts []backend.Part) error {
	partial, err := c.file.Stat()
	if err != nil {
		return c.o.fail(c.op, c.up.Name, err)
	}
	published, err := c.lstat(c.base)
	switch {
	case err != nil:
		return c.o.fail(c.op, c.up.Name, err)
	case published != nil && os.SameFile(partial, published):
		return nil // already linked by an interrupted Complete
	case published != nil && !c.opts.Replace:
		return &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrExists}
	}
	known, err := c.o.readJournal(c.objectFolder, c.file, c.up.ID)
	if err != nil {
		return noUpload(c.op, c.up, err)
	}
	c.noJournal = known.noJournal
	if c.unverified, err = checkParts(c.op, c.up.Name, parts, known.all(), c.opts); err != nil {
		return err
	}
	if err := c.trim(partial.Size()); err != nil {
		return err
	}
	if err := c.chmod(c.limit(c.mode(published)) | ownerReadWrite); err != nil {
		return c.o.fail(c.op, c.up.Name, err)
	}
	c.setMetadata()
	if c.sharesSync() {
		return nil
	}
	return c.reopen(c.o.syncs.syncFile(c.file))
}

// sharesSync reports whether the prepared file is synced in a round, together with other files on its disk. Only files
// without a journal are, because they are small: a large file would delay the whole round.
func (c *publisher) sharesSync() bool { return c.noJournal && c.o.syncs.volumeOf(c.info) != 0 }

// reopen closes the partial file and opens it again for the steps after the rename. It is called with the result of
// syncing the file.
func (c *publisher) reopen(syncErr error) error {
	err := errors.Join(syncErr, c.closeWritten())
	if err != nil {
		return c.o.discardParts(c.objectFolder, c.op, c.up, err)
	}
	if c.file != nil {
		return nil
	}
	if c.file, err = c.openFile(c.up.ID, os.O_RDONLY, 0); err != nil {
		return noUpload(c.op, c.up, err)
	}
	return nil
}

// trim truncates the file to its final size. The file may be longer because of preallocated space or parts left over
// from an earlier part layout.
func (c *publisher) trim(size int64) error {
	if size < c.opts.Size {
		return tooShort(c.op, c.up)
	}
	if size > c.opts.Size {
		return c.o.fail(c.op, c.up.Name, c.file.Truncate(c.opts.Size))
	}
	return nil
}

// setMetadata sets the finished file's token and timestamps, if the file system allows it. The extended attribute that
// holds the journal entry is kept, because it is needed until the file is published.
func (c *publisher) setMetadata() {
	c.labeled = c.o.setToken(c.file, c.opts.Token, c.opts.Size, time.Now())
	if modified := c.opts.Metadata.ModTime; !modified.IsZero() {
		_ = c.setTimes(c.up.ID, modified) // on a network share, another user may own the file
	}
}

// publish renames the file to the object's name if the precondition in ctx holds.
func (c *publisher) publish(ctx context.Context) error {
	if err := storage.CheckPrecondition(ctx); err != nil {
		return &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrUnavailable, Err: err}
	}
	if c.opts.Replace {
		return c.replace()
	}
	var err error
	for _, rename := range renames {
		if err = rename(c.folder, c.up.ID, c.base); !isUnsupported(err) {
			break
		}
	}
	if errors.Is(err, fs.ErrExist) && c.isLinked() {
		err = c.remove(c.up.ID)
	}
	return c.o.fail(c.op, c.up.Name, err)
}

// isLinked reports whether the object and the partial file are hard links to the same file.
func (c *publisher) isLinked() bool {
	partial, err1 := c.Lstat(c.up.ID)
	published, err2 := c.Lstat(c.base)
	return err1 == nil && err2 == nil && os.SameFile(partial, published)
}

// replace renames the partial file to the object's name, which must either not exist or be a regular file. If both
// names already refer to the same file, a rename would do nothing, so replace removes the partial name instead.
func (c *publisher) replace() error {
	info, err := c.lstat(c.base)
	switch {
	case err != nil:
	case info != nil && !info.Mode().IsRegular():
		return notFile(c.op, c.up.Name)
	case info != nil && c.file != nil && c.isLinked(): // Put's file (already closed) is always new
		err = c.remove(c.up.ID)
	default:
		err = c.Rename(c.up.ID, c.base)
	}
	return c.o.fail(c.op, c.up.Name, err)
}

// finish removes the journal and the claim, and then syncs the folder. If it synced first, a power loss could bring back a journal
// that would never be cleaned up. If the file system persists the removal but loses the earlier rename, the parts are
// simply written again.
func (c *publisher) finish() (backend.Info, error) {
	var err error
	if !c.noJournal {
		err = c.remove(journalName(c.up.ID))
	}
	c.dropClaim(c.up.ID, true)
	if err := c.syncFolder(); err != nil {
		return backend.Info{}, err
	}
	if err = errors.Join(err, c.seal()); err != nil {
		return backend.Info{}, disk.Error(c.op, c.up.Name, storage.ErrUnknown, err)
	}
	return c.describe()
}

// finishInRound syncs and publishes the prepared file in a round, which also syncs the folder.
func (c *publisher) finishInRound(ctx context.Context) (backend.Info, error) {
	f := &partialFile{publisher: c, ctx: ctx}
	folderErr := c.o.syncs.Commit(c.o.syncs.volumeOf(c.info), c.path, f)
	if err := cmp.Or(f.err, c.outcome(folderErr)); err != nil {
		return backend.Info{}, err
	}
	if err := c.seal(); err != nil {
		return backend.Info{}, disk.Error(c.op, c.up.Name, storage.ErrUnknown, err)
	}
	return c.describe()
}

// partialFile implements [newFile] for Complete. err records why the file was not renamed.
type partialFile struct {
	*publisher
	ctx context.Context
	err error
}

// content does not count bytes whose writeback has started. They may be on the disk already, and a sync of the volume
// would then flush as many bytes of other programs without charging them to its budget.
func (f *partialFile) content() (*os.File, int64) {
	if f.opts.Size >= minWriteback {
		return f.file, 0
	}
	return f.file, f.opts.Size
}

func (f *partialFile) endWrite(err error) { f.err = f.reopen(err) }

func (f *partialFile) rename() {
	if f.err == nil {
		f.err = f.check(f.ctx)
	}
	if f.err == nil {
		f.err = f.publish(f.ctx)
	}
	if f.err == nil {
		f.dropClaim(f.up.ID, true)
	}
}

// seal removes the upload's extended attributes from the published file, then drops any owner permissions that were
// added only to modify them.
func (c *publisher) seal() error {
	if !c.noJournal {
		c.o.removeLabel(c.file, syncedAttr)
	}
	c.o.removeLabel(c.file, partAttr)
	lent := ownerReadWrite &^ c.limit(c.mode(nil))
	if lent == 0 {
		return nil
	}
	info, err := c.file.Stat()
	if err != nil {
		return err
	}
	return errors.Join(c.chmod(info.Mode().Perm()&^lent), c.file.Sync())
}

// syncFolder makes the object's name durable.
func (c *publisher) syncFolder() error { return c.outcome(c.o.syncs.Sync(c.path)) }

// outcome reports an error from syncing the folder after the rename as ErrUnknown, because the new name may or may not
// survive a crash. It returns nil if err is nil.
func (c *publisher) outcome(err error) error {
	if err != nil {
		return &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrUnknown, Err: err}
	}
	return nil
}

// describe returns the published object's Info.
func (c *publisher) describe() (backend.Info, error) {
	stat, err := c.file.Stat()
	if err != nil {
		return backend.Info{}, disk.Error(c.op, c.up.Name, storage.ErrUnknown, err)
	}
	return c.result(stat), nil
}

// token returns the published object's token.
func (c *publisher) token(stat fs.FileInfo) string {
	if c.labeled && stat.Size() == c.opts.Size {
		return c.opts.Token
	}
	if c.file == nil {
		return ""
	}
	label, _ := c.o.token(c.file, stat.Size())
	return label.token
}

func (c *publisher) result(stat fs.FileInfo) backend.Info {
	info := describeWithToken(stat, c.token(stat))
	info.CRC64 = c.opts.CRC64
	info.HasCRC64 = true
	return info
}
