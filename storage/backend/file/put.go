package file

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"godwit/storage"
	"godwit/storage/backend"
)

// Put implements [backend.PartWriter]. The content is written to a partial file, which gets the
// object's name when it is synced.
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
	up := backend.Upload{Name: name, ID: partialName(p.base, opts.Token)}
	c := &publisher{o: o, objectFolder: p, op: op, up: up, opts: opts}
	defer c.close()
	if err := c.put(ctx, content); err != nil {
		return backend.Info{}, err
	}
	return c.describe()
}

// put publishes the content, unless an earlier Put with this token has already done so.
func (c *publisher) put(ctx context.Context, content []byte) error {
	existing, err := c.lstat(c.base)
	switch {
	case err != nil:
		return c.o.fail(c.op, c.up.Name, err)
	case existing != nil && !existing.IsDir() && c.opts.TrustServer && !c.opts.Replace:
		return &storage.Error{Op: c.op, Name: c.up.Name, Kind: storage.ErrExists}
	case existing != nil && !existing.Mode().IsRegular():
		return notFile(c.op, c.up.Name)
	case content == nil || (existing != nil && !c.opts.Replace):
		return c.confirm(ctx, content != nil)
	}
	f := &wholeFile{publisher: c, ctx: ctx}
	var folderErr error
	f.fail(c.writeWhole(content, c.mode(existing)))
	if f.err == nil {
		folderErr = c.o.syncs.Commit(c.o.syncs.volumeOfFolder(c.folder), c.path, f)
	}
	if f.err != nil {
		c.removeOwnPartial()
		return f.err
	}
	return c.outcome(folderErr)
}

// removeOwnPartial removes the partial file, unless the name now belongs to the file of a node that
// has taken over. The next attempt removes a file that stays.
func (c *publisher) removeOwnPartial() {
	if c.file == nil {
		return
	}
	own, err := c.file.Stat()
	if err != nil {
		return
	}
	if named, err := c.Lstat(c.up.ID); err == nil && os.SameFile(own, named) {
		_ = c.remove(c.up.ID)
	}
}

// confirm succeeds if an earlier Put has published the object.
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

// wholeFile is the [newFile] of a Put. err is the reason why the file was not renamed.
type wholeFile struct {
	*publisher
	ctx context.Context
	err error
}

func (f *wholeFile) content() (*os.File, int64) { return f.file, f.opts.Size }

func (f *wholeFile) rename() {
	if f.err == nil {
		f.err = f.publish(f.ctx)
	}
}

func (f *wholeFile) fail(err error) {
	if err != nil {
		f.err = diskError(f.op, f.up.Name, err)
	}
}

// writeWhole writes the partial file.
func (c *publisher) writeWhole(content []byte, mode fs.FileMode) error {
	const create = os.O_RDWR | os.O_CREATE | os.O_EXCL
	first := mode | ownerReadWrite
	file, err := c.openFile(c.up.ID, create, first)
	if errors.Is(err, fs.ErrExist) { // an attempt before a crash has left it
		if err := c.remove(c.up.ID); err != nil {
			return err
		}
		file, err = c.openFile(c.up.ID, create, first)
	}
	if err != nil {
		return err
	}
	c.file = file
	if _, err := file.Write(content); err != nil {
		return err
	}
	if err := c.setMetadata(); err != nil {
		return err
	}
	if mode == first && c.o.withheld(mode) == 0 && !c.opts.ExactMode {
		return nil
	}
	return file.Chmod(mode)
}
