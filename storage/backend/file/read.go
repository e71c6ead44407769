package file

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Stat implements [backend.Backend]. It returns ErrInvalid if the path is not a regular file, and ErrNotFolder if one
// of its parents is a regular file.
func (o *Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	const op = "stat"
	if _, err := o.permit(ctx, backend.Read, at.URL()); err != nil {
		return backend.Info{}, err
	}
	name := at.Name()
	if ctx.Err() == nil && checkName(op, name) == nil && o.isMissing(name) {
		return backend.Info{}, backend.ReadError(o.blameRoot(name, o.fail(op, name, fs.ErrNotExist)))
	}
	f, info, err := o.openObject(ctx, op, name)
	if err != nil {
		return backend.Info{}, backend.ReadError(o.blameRoot(name, err))
	}
	_ = f.Close()
	info.Validator = backend.ValidatorOf(info)
	return info, nil
}

// isMissing reports whether a name does not exist. It is cheaper than opening the folder, which
// matters because every new download makes this check.
func (o *Backend) isMissing(name string) bool {
	if o.roots == nil {
		_, err := os.Stat(name)
		return errors.Is(err, fs.ErrNotExist)
	}
	if f := o.folders.acquire(filepath.Dir(name)); f != nil {
		defer o.folders.release(f)
		_, err := f.Lstat(filepath.Base(name))
		return errors.Is(err, fs.ErrNotExist)
	}
	top, rest, err := o.openTop(filepath.Dir(name))
	if err != nil {
		return false
	}
	defer top.Close()
	_, err = top.Stat(filepath.Join(rest, filepath.Base(name)))
	return errors.Is(err, fs.ErrNotExist)
}

// Open implements [backend.Backend].
func (o *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	const op = "open"
	if _, err := o.permit(ctx, backend.Read, req.URL); err != nil {
		return nil, err
	}
	name := place.NameInStore(req.URL)
	f, info, err := o.openObject(ctx, op, name)
	if err != nil {
		return nil, backend.ReadError(o.blameRoot(name, err))
	}
	if req.Offset < 0 || req.Offset > info.Size {
		_ = f.Close()
		return nil, backend.ReadError(backend.BeyondEnd(name))
	}
	if req.Offset > 0 {
		if _, err := f.Seek(req.Offset, io.SeekStart); err != nil {
			_ = f.Close()
			return nil, backend.StoreError(disk.Error(op, name, storage.ErrUnavailable, err))
		}
	}
	return backend.StoredResponse(req, info, f)
}

// openObject opens a published file for reading. It follows symlinks that stay inside the root, and does not block on
// pipes.
func (o *Backend) openObject(ctx context.Context, op, name string) (*os.File, backend.Info, error) {
	p, err := o.openNamed(ctx, op, name, false)
	if err != nil {
		return nil, backend.Info{}, err
	}
	defer p.Close()
	open := p.OpenFile
	if o.top != "" {
		open = p.openFile
	}
	f, err := open(p.base, os.O_RDONLY|nonBlock, 0)
	if isEscape(err) { // a symlink that points outside the folder
		if target, inside := o.resolveLinks(name); inside {
			f, err = o.openTarget(target)
		}
	}
	if err != nil {
		return nil, backend.Info{}, o.fail(op, name, err)
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, backend.Info{}, disk.Error(op, name, storage.ErrUnavailable, err)
	}
	if !info.Mode().IsRegular() {
		_ = f.Close()
		return nil, backend.Info{}, notFile(op, name)
	}
	return f, o.describe(f, info), nil
}

// openTarget opens the target of a link for reading.
func (o *Backend) openTarget(path string) (*os.File, error) {
	p, err := o.open(path, false)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	return p.OpenFile(p.base, os.O_RDONLY|nonBlock, 0)
}

// etagOf returns a file's ETag. It includes the inode and ctime, so that changes by other programs are detected even if
// they reset the modification time.
func etagOf(info fs.FileInfo) string {
	inode, changed := identity(info)
	tag := strconv.AppendUint(make([]byte, 0, 64), inode, 16)
	for _, n := range [...]int64{info.Size(), info.ModTime().UnixNano(), changed} {
		tag = append(tag, '-')
		tag = strconv.AppendInt(tag, n, 16)
	}
	return string(tag)
}

// changeTime returns a file's status change time (ctime).
func changeTime(info fs.FileInfo) time.Time {
	_, changed := identity(info)
	return time.Unix(0, changed)
}

// describe returns the Info for a published file.
func (o *Backend) describe(f *os.File, info fs.FileInfo) backend.Info {
	label, _ := o.token(f, info.Size())
	described := describeWithToken(info, label.token)
	described.Rewritten = label.token != "" && info.ModTime().After(label.written)
	return described
}

func describeWithToken(info fs.FileInfo, token string) backend.Info {
	return backend.Info{
		Size:      info.Size(),
		ModTime:   info.ModTime(),
		Precision: time.Nanosecond,
		Changed:   changeTime(info),
		Mode:      info.Mode().Perm(),
		ETag:      etagOf(info),
		Token:     token,
		Metadata:  content.Metadata{ModTime: info.ModTime(), Mode: uint32(info.Mode().Perm()), HasMode: true, Sparse: hasHoles(info)},
	}
}

// ReadBack implements [backend.PartWriter]. It returns ErrPartLost if fewer than size bytes have
// been written.
func (o *Backend) ReadBack(ctx context.Context, up backend.Upload, size int64) (_ io.ReadCloser, err error) {
	const op = "read back"
	defer o.convert(up.Name, &err)
	ctx, err = o.permit(ctx, backend.Read, place.FileURL(up.Name))
	if err != nil {
		return nil, err
	}
	p, f, err := o.openPartial(ctx, op, up, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	info, err := f.Stat()
	if err == nil && (size < 0 || size > info.Size()) {
		err = tooShort(op, up)
	}
	if err != nil {
		_ = f.Close()
		return nil, disk.Error(op, up.Name, storage.ErrUnavailable, err)
	}
	return readBack{SectionReader: io.NewSectionReader(f, 0, size), Closer: f}, nil
}

// readBack is a seekable reader for a prefix of a partial file.
type readBack struct {
	*io.SectionReader
	io.Closer
}
