package s3

import (
	"context"
	"errors"
	"iter"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objects"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// List implements [backend.Lister]. A folder is a prefix that ends in a slash. It exists if it is a
// whole bucket or if a key begins with it; an empty object whose key ends in a slash marks a folder.
func (b *Backend) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	var q KeyQuery
	if q.Bucket, q.Prefix, _ = strings.Cut(objects.Name(at.URL), "/"); q.Prefix != "" && !strings.HasSuffix(q.Prefix, "/") {
		q.Prefix += "/"
	}
	if !opts.Recursive {
		q.Delimiter = "/"
	}
	return walk.Keys(func(ctx context.Context, after string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			if err := b.list(ctx, q, after, yield); err != nil {
				yield(backend.Info{}, err)
			}
		}
	}).List(ctx, opts)
}

func (b *Backend) list(ctx context.Context, all KeyQuery, after string, yield func(backend.Info, error) bool) error {
	q := all
	if after != "" {
		q.After = strings.ToValidUTF8(q.Prefix+after, "\x01") // which sorts before the bytes that it replaces
	}
	exists := q.Prefix == ""
	for key, err := range b.server.Keys(ctx, q) {
		if err != nil {
			return listError(err)
		}
		exists = true
		if entry := b.entry(key, q); entry.Path != "" && !yield(entry, nil) {
			return nil
		}
	}
	if exists {
		return nil
	}
	if after != "" {
		for _, err := range b.server.Keys(ctx, all) {
			return listError(err)
		}
	}
	return errcode.Errorf(errcode.SourceMissing, "there is no such object, and no key has this prefix")
}

func (b *Backend) entry(key Key, q KeyQuery) backend.Info {
	path := strings.TrimPrefix(key.Name, q.Prefix)
	if folder, _, nested := strings.Cut(path, "/"); nested && q.Delimiter != "" {
		return backend.Info{Path: folder + "/", Dir: true, Size: content.UnknownSize}
	}
	// Two kinds of entries keep their final slash but are not marked as folders, so that they are
	// reported as unsafe names: a prefix in a listing without a delimiter, and a non-empty object
	// whose key ends in a slash.
	return backend.Info{
		Path: path, Dir: strings.HasSuffix(path, "/") && key.Size <= 0 && !key.Prefix,
		Size: key.Size, ModTime: key.ModTime.Truncate(b.Precision), Precision: b.Precision, ETag: key.ETag,
	}
}

func listError(err error) error {
	switch e, ok := errors.AsType[*storage.Error](err); {
	case err == nil:
		return nil
	case ok && errors.Is(e.Err, ErrBadListing):
		return errcode.Errorf(errcode.ListFailed, "%v", e.Err)
	case storage.KindOf(err) == storage.ErrNotFound:
		return errcode.Errorf(errcode.SourceMissing, "the bucket does not exist")
	}
	return backend.StoreError(err)
}
