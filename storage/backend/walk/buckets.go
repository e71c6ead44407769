package walk

import (
	"context"
	"iter"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// buckets lists the buckets of an account that the access rules allow.
func buckets(ctx context.Context, backends *backend.Resolver, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	b, err := backends.Resolve(at)
	if err != nil {
		return Fail(err)
	}
	lister, lists := b.(backend.BucketLister)
	switch {
	case !lists:
		return Fail(errcode.Errorf(errcode.URLInvalid, "cannot list buckets of %s; specify a bucket", at.URL()))
	case opts.Recursive:
		return Fail(errcode.Errorf(errcode.URLInvalid, "recursive listing requires a bucket; specify one"))
	}
	all, err := lister.ListBuckets(ctx, at)
	if err != nil {
		return Fail(err)
	}
	slices.SortFunc(all, func(a, b backend.Info) int { return strings.Compare(a.Path, b.Path) })
	return func(yield func(backend.Info, error) bool) {
		for _, bucket := range all {
			allowed := backends.Rules == nil || backends.Rules(at.URL()+bucket.Path) == nil
			if allowed && bucket.Path > opts.After && !yield(bucket, nil) {
				return
			}
		}
	}
}
