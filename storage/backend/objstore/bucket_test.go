package objstore

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
)

const (
	pageTime = 100 * time.Millisecond
	root     = "root/"
)

// bucket is a server in virtual time, together with a client that pages as that of S3 does.
type bucket struct {
	// names has every key that ever exists, in the order of the server. A token is an index.
	names []string
	// The hooks may be nil. start moves the index at which a listing with After begins, and absent hides a key from a
	// request. fail returns the error of a request.
	start  func(right int) int
	absent func(name string, request int) bool
	fail   func(q KeyQuery, request int) error

	mu                                 sync.Mutex
	requests, served, open, mostAtOnce int
}

func namesOf(n int, path func(i int) string) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = root + path(i)
	}
	return names
}

func flat(i int) string { return fmt.Sprintf("%07d", i) }

func foldersOf(size int) func(int) string {
	return func(i int) string { return fmt.Sprintf("%07d/%07d", i/size, i) }
}

func (b *bucket) keys(ctx context.Context, q KeyQuery) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		token := b.search(max(q.Prefix, q.After+"\x00"))
		if b.start != nil && q.After != "" {
			token = min(max(b.start(token), b.search(q.Prefix)), len(b.names))
		}
		var page []Key
		var err error
		if q.Ahead {
			_, token, err = b.page(ctx, q, token, 1)
		}
		for err == nil && token < len(b.names) {
			err = q.RequestPage(ctx, true, func() (err error) {
				page, token, err = b.page(ctx, q, token, pageKeys)
				return err
			})
			for _, key := range page {
				if !yield(key, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(Key{}, err)
		}
	}
}

func (b *bucket) search(name string) int {
	i, _ := slices.BinarySearch(b.names, name)
	return i
}

func (b *bucket) page(ctx context.Context, q KeyQuery, token, limit int) (page []Key, next int, err error) {
	b.mu.Lock()
	b.open++
	b.mostAtOnce = max(b.mostAtOnce, b.open)
	b.mu.Unlock()
	err = retry.Sleep(ctx, pageTime)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open--
	b.requests++
	if err == nil && b.fail != nil {
		err = b.fail(q, b.requests)
	}
	for err == nil && token < len(b.names) && len(page) < limit {
		name := b.names[token]
		token++
		rest, inside := strings.CutPrefix(name, q.Prefix)
		folder, _, nested := strings.Cut(rest, "/")
		switch {
		case !inside:
			token = len(b.names)
		case nested && q.Delimiter != "":
			page = append(page, Key{Name: q.Prefix + folder + "/", Prefix: true})
			token = max(token, b.search(q.Prefix+folder+"0"))
		case b.absent == nil || !b.absent(name, b.requests):
			page = append(page, Key{Name: name})
		}
	}
	b.served += len(page)
	return page, token, err
}

func (b *bucket) list(ctx context.Context, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	opts.Recursive = true
	return Keys(b.keys).List(ctx, backend.At("s3://bucket/"+root), opts)
}

// collect returns the keys of a listing, and the error that has ended it.
func (b *bucket) collect(ctx context.Context, opts backend.ListOptions) (names []string, _ error) {
	for info, err := range b.list(ctx, opts) {
		if err != nil {
			return names, err
		}
		names = append(names, root+info.Path)
	}
	return names, nil
}

// indexOf returns every step-th name as a split point that promises a number of keys.
func indexOf(names []string, step int, promised int64) backend.SplitPoints {
	return func(_ context.Context, after string) iter.Seq2[string, int64] {
		return func(yield func(string, int64) bool) {
			for i := step - 1; i < len(names); i += step {
				path := strings.TrimPrefix(names[i], root)
				if path > after && !yield(path, promised) {
					return
				}
			}
		}
	}
}
