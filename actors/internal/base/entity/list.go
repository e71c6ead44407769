package entity

import (
	"context"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Lister lists entities across all nodes.
type Lister interface {
	// Entities returns up to limit IDs of the given kind in ctx's namespace, in order, starting after the given ID.
	// more reports whether there are further IDs.
	Entities(ctx context.Context, kind record.Kind, after string, limit int) (ids []string, more bool, err error)
}

// forList is the context key that marks requests made by [Page].
type forList struct{}

// Page reads a page of entities using get, omitting any that were deleted concurrently. A quarantined entity is
// represented by the result of setAside. Page also reports whether there are more entities.
func Page[T any](ctx context.Context, lister Lister, kind record.Kind, after string, limit int, missing errcode.Code,
	get func(context.Context, string) (T, error), setAside func(id string, why *errcode.Error) T,
) ([]T, bool, error) {
	ids, more, err := lister.Entities(ctx, kind, after, limit)
	if err != nil {
		return nil, false, err
	}
	found := make([]*T, len(ids))
	group, ctx := errgroup.WithContext(context.WithValue(ctx, forList{}, true))
	group.SetLimit(ParallelRequests)
	for i, id := range ids {
		group.Go(panics.Func(ctx, func() error {
			one, err := get(ctx, id)
			switch {
			case err == nil:
				found[i] = &one
			case backend.AsError(err).Code == errcode.Quarantined:
				found[i] = new(setAside(id, backend.AsError(err)))
			case backend.AsError(err).Code != missing:
				return err
			}
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, false, err
	}
	var out []T
	for _, one := range found {
		if one != nil {
			out = append(out, *one)
		}
	}
	return out, more, nil
}
