package objstore

import (
	"context"
	"iter"
	"strings"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Key is an object or a common prefix in a listing.
type Key struct {
	// Name is the full object key.
	Name string
	// Prefix is true for a common prefix, in which case no other field but Name is set.
	Prefix bool
	// Size is the object's size in bytes, or -1 if the server does not report it.
	Size    int64
	ModTime time.Time
	ETag    string
}

// KeyQuery selects the keys to list. Its fields mirror the parameters of ListObjectsV2.
type KeyQuery struct {
	Bucket, Prefix, Delimiter, After string
	// Timeout is the timeout for each page. Zero means the store's default.
	Timeout time.Duration
	// Ahead is set if the query prefetches a later part of the listing, starting at After. The result may omit the
	// first few keys. From then on it must be identical to a listing from the beginning, including any keys that are
	// out of order.
	Ahead bool
	// Retry is the retry policy for [KeyQuery.RequestPage].
	Retry retry.Policy
}

// RequestPage calls request to fetch one page of a listing, and returns the error from the last attempt. begun
// indicates that the listing has already produced results. Only then are failures retried, because until then the
// caller can restart the listing at no cost.
func (q KeyQuery) RequestPage(ctx context.Context, begun bool, request func() error) (err error) {
	if !begun {
		return request()
	}
	_ = retry.Do(ctx, q.Retry, func() error { // return the backend's unconverted error via err
		err = request()
		converted := err
		backend.Convert(&converted)
		return converted
	})
	return err
}

// keyAt converts a path relative to q.Prefix to a value for After. Invalid UTF-8 is replaced in such a way that the
// result never sorts after the path's key.
func (q KeyQuery) keyAt(path string) string {
	return strings.ToValidUTF8(q.Prefix+path, "\x01") // "\x01" sorts before the bytes it replaces
}

// Keys yields a bucket's keys in the server's order, possibly including some before q.After. The sequence ends at the
// first error, which is an *errcode.Error.
type Keys func(ctx context.Context, q KeyQuery) iter.Seq2[Key, error]

// List implements [backend.Lister]. A folder is a key prefix that ends in a slash. A folder exists if it is the root of
// a bucket or if any key has its prefix. An empty object whose key ends in a slash is a folder marker.
func (keys Keys) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return keys.Below(at, opts).List(ctx, opts)
}

// Below returns the entries under a folder, in the order that the server lists them.
func (keys Keys) Below(at backend.Location, opts backend.ListOptions) walk.Keys {
	q := KeyQuery{Timeout: at.Network.FirstByteTimeout, Retry: opts.Retry}
	if q.Bucket, q.Prefix, _ = strings.Cut(at.Name(), "/"); q.Prefix != "" && !strings.HasSuffix(q.Prefix, "/") {
		q.Prefix += "/"
	}
	if !opts.Recursive {
		q.Delimiter = "/"
	}
	ranged := keys.inRanges(opts)
	return func(ctx context.Context, after string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			if err := ranged.list(ctx, q, after, yield); err != nil {
				yield(backend.Info{}, err)
			}
		}
	}
}

func (keys Keys) list(ctx context.Context, all KeyQuery, after string, yield func(backend.Info, error) bool) error {
	q := all
	if after != "" {
		q.After = q.keyAt(after)
	}
	exists := q.Prefix == ""
	for key, err := range keys(ctx, q) {
		if err != nil {
			return err
		}
		exists = true
		if info := entry(key, q); info.Path != "" && !yield(info, nil) {
			return nil
		}
	}
	if exists {
		return nil
	}
	if after != "" {
		for _, err := range keys(ctx, all) {
			return err
		}
	}
	return &errcode.Error{Code: errcode.SourceMissing, Message: "no such object or prefix", Err: backend.ErrNoKeys}
}

func entry(key Key, q KeyQuery) backend.Info {
	path := strings.TrimPrefix(key.Name, q.Prefix)
	if folder, _, nested := strings.Cut(path, "/"); nested && q.Delimiter != "" {
		return backend.Info{Path: folder + "/", Dir: true, Size: content.UnknownSize}
	}
	// A trailing slash does not always mean a folder: it also occurs on a non-empty object, and on a prefix that the
	// server returns although no delimiter was requested. Keep the slash but leave Dir unset for these, so that they
	// are reported as unsafe names.
	return backend.Info{
		Path:      path,
		Dir:       strings.HasSuffix(path, "/") && key.Size <= 0 && !key.Prefix,
		Size:      key.Size,
		ModTime:   key.ModTime.Truncate(time.Second),
		Precision: time.Second,
		ETag:      key.ETag,
	}
}
