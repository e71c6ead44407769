package file

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/disk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// remoteListings is how many folders of a network or FUSE file system are read at a time.
const remoteListings = 8

// List implements [backend.Lister].
func (o *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return o.guard.List(ctx, at, opts, o.list)
}

func (o *Backend) list(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	top := at.Name()
	return walk.Tree{
		ReportsLinks: true,
		Concurrency:  o.listedAtATime(ctx, top),
		Links:        o.linksBelow(top),
		ReadDir: func(ctx context.Context, below string, add func(backend.Info) error) error {
			if err := o.awaitReadable(ctx, filepath.Join(top, below)); err != nil {
				return backend.AsError(err)
			}
			visit := func(info fs.FileInfo, target string) error { return add(describeEntry(info, target)) }
			err := o.readDir(ctx, top, below, opts.FollowLinks, visit)
			switch kind := storage.KindOf(err); {
			case err == nil:
				return nil
			case kind == storage.ErrNotFound:
				return errcode.Errorf(errcode.SourceMissing, "no such file or folder")
			case kind == storage.ErrNotFolder:
				return errcode.Errorf(errcode.NotFolder, "path is not a folder")
			case kind == storage.ErrDenied:
				return errcode.Errorf(errcode.ListDenied, "cannot read folder: permission denied")
			}
			return backend.AsError(err)
		},
	}.List(ctx, opts)
}

// listedAtATime returns how many folders below top are read at a time. That hides the latency of a server, but on a
// local disk it only costs CPU time.
func (o *Backend) listedAtATime(ctx context.Context, top string) int {
	if o.awaitReadable(ctx, top) == nil && o.isRemote(top) { // isRemote would hang on an unresponsive mount
		return remoteListings
	}
	return 1
}

func isRemote(path string) bool { return disk.FileSystemOf(path).Name != "" || disk.IsFUSEView(path) }

// awaitReadable calls [Mounts.Await] for a read, if there are mounts.
func (o *Backend) awaitReadable(ctx context.Context, path string) error {
	if o.mounts == nil {
		return nil
	}
	return o.mounts.Await(ctx, path, false)
}

// linksBelow returns a resolver for the symlinks under top. A symlink that points outside top's root cannot be
// followed.
func (o *Backend) linksBelow(top string) *walk.Links {
	return &walk.Links{
		Stat: func(_ context.Context, path string) (backend.Info, error) {
			info, err := os.Stat(filepath.Join(top, path))
			if err != nil && !errors.Is(err, fs.ErrPermission) {
				return backend.Info{}, errcode.Errorf(errcode.SourceMissing, "broken symlink")
			}
			if _, inside := o.resolveLinks(filepath.Join(top, path)); !inside || err != nil {
				return backend.Info{}, errcode.Errorf(errcode.ListDenied, "symlink target is not accessible")
			}
			return describeEntry(info, ""), nil
		},
		RealPath: func(_ context.Context, path string) (string, error) {
			resolved, err := realPath(filepath.Join(top, path))
			if err != nil {
				return "", errcode.Errorf(errcode.ListFailed, "cannot resolve symlinks: %v", err)
			}
			return resolved, nil
		},
	}
}

// describeEntry converts info to a backend.Info. For symlinks, target is the link target.
func describeEntry(info fs.FileInfo, target string) backend.Info {
	entry := backend.Info{
		Path:      info.Name(),
		Size:      content.UnknownSize,
		ModTime:   info.ModTime(),
		Precision: time.Nanosecond,
	}
	switch info.Mode().Type() {
	case 0:
		entry.Size = info.Size()
		entry.ETag = etagOf(info)
		entry.Changed = changeTime(info)
		entry.Mode = info.Mode().Perm()
	case fs.ModeDir:
		entry.Dir = true
		entry.Mode = info.Mode() & backend.FolderBits
	case fs.ModeSymlink:
		entry.Link = true
		entry.Target = target
	default:
		entry.Special = true
	}
	return entry
}

// readDirBatch is how many names are read from a folder at a time.
const readDirBatch = 1024

// readDir calls visit for each entry in a folder, in no particular order, and returns the first error from visit. The
// folder's path is below, which is relative to the absolute path top and must not escape it unless follow is set.
// Symlinks in the folder are not followed; their target is passed to visit.
func (o *Backend) readDir(ctx context.Context, top, below string, follow bool, visit func(info fs.FileInfo, target string) error) error {
	const op = "list"
	name := filepath.Join(top, below)
	if o.isExcluded(name) {
		return o.fail(op, name, backend.ErrOutside)
	}
	dir, err := o.openListed(filepath.Clean(top), filepath.Clean(below), follow)
	if err != nil {
		return o.blameRoot(name, o.fail(op, name, err))
	}
	defer dir.Close()
	if err := o.checkMount(name, false); err != nil { // dir may be the empty mount point
		return err
	}
	for ctx.Err() == nil {
		entries, err := dir.Readdir(readDirBatch) // skips entries that were removed concurrently
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return o.fail(op, name, err)
		}
		for _, info := range entries {
			var target string
			if info.Mode().Type() == fs.ModeSymlink {
				target, _ = readLinkIn(dir, info.Name()) // list the symlink even if its target is unreadable
			}
			if err := visit(info, target); err != nil {
				return err
			}
		}
	}
	return o.fail(op, name, ctx.Err())
}

// openListed opens a folder under top. Both paths must be clean. A path without symlinks cannot escape top or its root,
// so it is opened with a single system call.
func (o *Backend) openListed(top, below string, follow bool) (*os.File, error) {
	inRoot := o.roots == nil || o.rootOf(top) != ""
	if inRoot && filepath.IsLocal(below) {
		if dir, err := openWithoutLinks(filepath.Join(top, below) + folderSuffix); err == nil {
			return dir, nil
		}
	}
	if follow && below != "." {
		if target, inside := o.resolveLinks(filepath.Join(top, below)); inside {
			return o.openListed(target, ".", false)
		}
	}
	outer, err := o.openPath(top, false)
	if err != nil {
		return nil, err
	}
	defer outer.Close()
	root, err := outer.OpenRoot(below + folderSuffix)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.Open(".")
}
