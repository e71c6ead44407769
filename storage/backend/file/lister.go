package file

import (
	"context"
	"io/fs"
	"iter"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objects"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// List implements [backend.Lister].
func (b *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	top := objects.Name(at.URL)
	return walk.Tree{ReportsLinks: true, ReadDir: func(ctx context.Context, below string, add func(backend.Info) error) error {
		folder := below
		if opts.FollowLinks {
			folder = resolve(top, below)
		}
		err := b.files.ReadDir(ctx, top, folder, func(info fs.FileInfo, target string) error {
			entry := Describe(info, target)
			if entry.Link && opts.FollowLinks {
				if to := follow(top, below, info.Name()); to != nil {
					entry = Describe(to, "")
					entry.Path = info.Name()
				}
			}
			return add(entry)
		})
		switch kind := storage.KindOf(err); {
		case err == nil:
			return nil
		case kind == storage.ErrNotFound:
			return errcode.Errorf(errcode.SourceMissing, "there is no such file or folder")
		case kind == storage.ErrNotFolder:
			return errcode.Errorf(errcode.NotFolder, "the path is not a folder")
		case kind == storage.ErrDenied:
			return errcode.Errorf(errcode.ListDenied, "the folder cannot be read: permission denied")
		}
		return backend.AsError(err)
	}}.List(ctx, opts)
}

// Describe converts the description of a file. Target is the text of a link.
func Describe(info fs.FileInfo, target string) backend.Info {
	entry := backend.Info{Path: info.Name(), Size: content.UnknownSize, ModTime: info.ModTime(), Precision: time.Nanosecond}
	switch info.Mode().Type() {
	case 0:
		entry.Size, entry.ETag = info.Size(), ETag(info)
		entry.Changed, entry.Mode = Changed(info), info.Mode().Perm()
	case fs.ModeDir:
		entry.Dir = true
	case fs.ModeSymlink:
		entry.Link, entry.Target = true, target
	default:
		entry.Special = true
	}
	return entry
}
