package entity

import (
	"context"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Query selects a page of entities.
type Query struct {
	Kind record.Kind
	// The page holds up to Limit entities whose IDs sort after After.
	After string
	Limit int
	// OmitHealthy allows omitting entities that are known to be healthy, which saves reading their records.
	OmitHealthy bool
}

// Lister lists entities across all nodes.
type Lister interface {
	// Entities returns the IDs that q selects in ctx's namespace, in order. more reports whether there are further IDs.
	Entities(ctx context.Context, q Query) (ids []string, more bool, err error)
}

// Page reads a page of entities using get, omitting any that were deleted concurrently. A quarantined entity is
// represented by the result of setAside. Page also reports whether there are more entities. The requests of
// get should set the field Listed.
func Page[T any](ctx context.Context, lister Lister, q Query, missing errcode.Code,
	get func(context.Context, string) (T, error), setAside func(id string, why *errcode.Error) T,
) ([]T, bool, error) {
	ids, more, err := lister.Entities(ctx, q)
	if err != nil {
		return nil, false, err
	}
	found := make([]*T, len(ids))
	group, ctx := errgroup.WithContext(ctx)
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
