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
	// Name is the whole key.
	Name string
	// Prefix marks a common prefix, which has only a name.
	Prefix bool
	// Size is in bytes, -1 if the server reports none.
	Size    int64
	ModTime time.Time
	ETag    string
}

// KeyQuery selects the keys of a listing, as the parameters of ListObjectsV2 do.
type KeyQuery struct {
	Bucket, Prefix, Delimiter, After string
	// Timeout is the timeout for each page. Zero means the store's default.
	Timeout time.Duration
	// Ahead marks a prefetched range. Such a range may omit its first keys, but must then contain every key that a
	// listing without After would, even keys that are out of order.
	Ahead bool
	// Retry is the retry policy for [KeyQuery.RequestPage].
	Retry retry.Policy
}

// RequestPage requests a page and returns the last error. It retries only if the listing has begun, because before that
// the caller can start over at no cost.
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

// keyAt returns a value for After that sorts no later than the key for path.
func (q KeyQuery) keyAt(path string) string {
	return strings.ToValidUTF8(q.Prefix+path, "\x01") // "\x01" sorts before the bytes it replaces
}

// Keys yields a bucket's keys in the server's order, possibly including some before q.After. The sequence ends at the
// first error, which is an *errcode.Error.
type Keys func(ctx context.Context, q KeyQuery) iter.Seq2[Key, error]

// List implements [backend.Lister]. A folder is a prefix that ends in a slash. It exists if it is a
// whole bucket or if a key begins with it; an empty object whose key ends in a slash marks a folder.
func (keys Keys) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return keys.Below(at, opts).List(ctx, opts)
}

// Below returns a folder's entries in the server's order.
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
	// Two kinds of entries keep their final slash but are not marked as folders, so that they are
	// reported as unsafe names: a prefix in a listing without a delimiter, and a non-empty object
	// whose key ends in a slash.
	return backend.Info{
		Path:      path,
		Dir:       strings.HasSuffix(path, "/") && key.Size <= 0 && !key.Prefix,
		Size:      key.Size,
		ModTime:   key.ModTime.Truncate(time.Second),
		Precision: time.Second,
		ETag:      key.ETag,
	}
}
