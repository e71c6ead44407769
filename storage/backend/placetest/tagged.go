package placetest

import (
	"context"
	"io/fs"
	"time"

	"golang.org/x/net/webdav"
)

// TaggedDir is like [webdav.Dir], but computes ETags with the given function.
func TaggedDir(folder string, tag func(modified time.Time, size int64) string) webdav.FileSystem {
	return taggedDir{webdav.Dir(folder), tag}
}

type (
	taggedDir struct {
		webdav.Dir
		tag func(time.Time, int64) string
	}
	taggedFile struct {
		webdav.File
		tag func(time.Time, int64) string
	}
	taggedInfo struct {
		fs.FileInfo
		tag func(time.Time, int64) string
	}
)

// OpenFile implements [webdav.FileSystem].
func (d taggedDir) OpenFile(ctx context.Context, name string, flag int, perm fs.FileMode) (webdav.File, error) {
	f, err := d.Dir.OpenFile(ctx, name, flag, perm)
	if err != nil {
		return nil, err
	}
	return taggedFile{f, d.tag}, nil
}

// Stat implements [webdav.File].
func (f taggedFile) Stat() (fs.FileInfo, error) {
	info, err := f.File.Stat()
	if err != nil {
		return nil, err
	}
	return taggedInfo{info, f.tag}, nil
}

// ETag implements [webdav.ETager].
func (i taggedInfo) ETag(context.Context) (string, error) { return i.tag(i.ModTime(), i.Size()), nil }
