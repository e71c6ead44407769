package file

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"

	"godwit/storage"
	"godwit/storage/backend"
)

// Put implements [backend.PartWriter]. It writes the content to a partial file, which is synced, closed and then
// renamed.
func (o *Backend) Put(ctx context.Context, at backend.Location, content []byte, opts backend.CompleteOptions) (_ backend.Info, err error) {
	const op = "put"
	defer o.convert(at.Name(), &err)
	ctx, err = o.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Info{}, err
	}
	name := at.Name()
	if err := checkToken(op, name, opts.Token); err != nil {
		return backend.Info{}, err
	}
	p, err := o.openNamed(ctx, op, name, true)
	if err != nil {
		return backend.Info{}, err
	}
	defer p.Close()
	p.expectPut()
	up := backend.Upload{Name: name, ID: o.growingName(p, opts.Token)}
	c := &publisher{o: o, objectFolder: p, op: op, up: up, opts: opts}
	defer c.close()
	return c.put(ctx, content)
}

// put publishes the content, unless an earlier Put with this token has already done so.
func (c *publisher) put(ctx context.Context, content []byte) (backend.Info, error) {
	// Unless Replace is set, the destination almost never exists, so try the write first and look up the destination
	// only if that fails.
	var failure error
	if content != nil && !c.opts.Replace {
		info, err := c.putWhole(ctx, content, nil)
		if err == nil || storage.KindOf(err) == storage.ErrUnknown {
			return info, err
		}
		failure = err
		c.labeled = false
	}
	existing, err := c.lstat(c.base)
	failsIfExists := c.opts.TrustServer && !c.opts.Replace
	switch {
	case existing == nil && failure != nil:
		return backend.Info{}, failure
	case err != nil:
		return backend.Info{}, c.o.fail(c.op, c.up.Name, err)
	case failsIfExists && existing != nil && !existing.IsDir():
		return backend.Info{}, &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrExists}
	case existing != nil && !existing.Mode().IsRegular():
		return backend.Info{}, notFile(c.op, c.up.Name)
	case content != nil && c.opts.Replace:
		return c.putWhole(ctx, content, existing)
	}
	if err := c.confirm(ctx, content != nil); err != nil {
		return backend.Info{}, err
	}
	return c.describe()
}

// putWhole writes and publishes the content. replaced describes the existing file, or is nil if there is none.
func (c *publisher) putWhole(ctx context.Context, content []byte, replaced fs.FileInfo) (backend.Info, error) {
	f := &wholeFile{publisher: c, ctx: ctx}
	var folderErr error
	if err := f.write(content, c.mode(replaced)); err != nil {
		f.endWrite(err)
	} else {
		folderErr = c.o.syncs.Commit(c.o.syncs.volumeOfFolder(c.folder), c.path, f)
	}
	if f.err != nil {
		c.close()
		f.removeOwnPartial()
		return backend.Info{}, f.err
	}
	if folderErr != nil {
		return backend.Info{}, c.outcome(folderErr)
	}
	if c.file != nil {
		return c.describe()
	}
	return c.result(f.stat), nil
}

// confirm returns nil if an earlier Put already published the object.
func (c *publisher) confirm(ctx context.Context, hasContent bool) error {
	err := c.checkCompleted(ctx)
	if hasContent && errors.Is(err, backend.ErrNoUpload) {
		return &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrExists}
	}
	if err != nil {
		return err
	}
	_ = c.remove(c.up.ID) // a crash may have left both names
	return c.syncFolder()
}

// wholeFile implements [newFile] for Put. err records why the file was not renamed.
type wholeFile struct {
	*publisher
	ctx context.Context
	err error
	// stat describes the file once it is closed.
	stat fs.FileInfo
}

func (f *wholeFile) content() (*os.File, int64) { return f.file, f.opts.Size }

// endWrite closes the file if it is still open, and records err or, if err is nil, the close error.
func (f *wholeFile) endWrite(err error) {
	if f.file != nil && f.stat == nil {
		stat, statErr := f.file.Stat()
		err = cmp.Or(err, statErr, f.closeWritten())
		f.stat = stat
	}
	if err != nil {
		f.err = diskError(f.op, f.up.Name, err)
	}
}

func (f *wholeFile) rename() {
	f.endWrite(nil) // in-memory files are not synced
	if f.err == nil && f.opts.Check {
		f.err = f.checkWhole(f.ctx)
	}
	if f.err == nil {
		f.err = f.publish(f.ctx)
	}
	if f.err != nil || f.file != nil {
		return
	}
	// The rename changed the file's version, so stat it again. A program watching the folder may already have moved it.
	if named, err := f.Lstat(f.base); err == nil && isSameFile(f.stat, named) {
		f.stat = named
	}
}

// isSameFile is like [os.SameFile], but allows for file systems on which a rename changes the inode number.
func isSameFile(before, after fs.FileInfo) bool {
	looksSame := before.Size() == after.Size() && before.ModTime().Equal(after.ModTime())
	return os.SameFile(before, after) || looksSame
}

// removeOwnPartial removes the partial file, unless a node that took over the transfer has replaced it. If the file is
// left behind, the next attempt removes it.
func (f *wholeFile) removeOwnPartial() {
	if named, err := f.Lstat(f.up.ID); err == nil && os.SameFile(f.stat, named) {
		_ = f.remove(f.up.ID)
	}
}

func (f *wholeFile) write(content []byte, mode fs.FileMode) (err error) {
	const create = os.O_RDWR | os.O_CREATE | os.O_EXCL
	f.file, err = f.openFile(f.up.ID, create, mode|ownerReadWrite)
	if errors.Is(err, fs.ErrExist) { // left over from a crashed attempt
		if err := f.remove(f.up.ID); err != nil {
			return err
		}
		f.file, err = f.openFile(f.up.ID, create, mode|ownerReadWrite)
	}
	if err != nil {
		return err
	}
	f.o.giveGroup(f.Root, f.up.ID)
	sparse := f.opts.Metadata.Sparse && makeSparse(f.file, int64(len(content)))
	if err := writeAt(f.file, content, 0, sparse); err != nil {
		return err
	}
	f.setMetadata()
	if mode&ownerReadWrite == ownerReadWrite && !f.exact() {
		return nil
	}
	return f.chmod(f.limit(mode))
}
