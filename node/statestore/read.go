package statestore

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage"
)

// listPage is the number of keys listed per request. maxReads is the number of records read concurrently.
const (
	listPage = 500
	maxReads = 16
)

// stored is a record that was read. If the store cannot return the body, the body is nil and readErr is
// the reason.
type stored struct {
	storage.Record
	readErr error
}

// eachKey calls visit for all keys under a prefix, in order.
func eachKey(ctx context.Context, records storage.RecordStore, prefix string, visit func(page []string) error) error {
	for after := ""; ; {
		keys, err := records.List(ctx, prefix, after, listPage)
		if err != nil {
			return fmt.Errorf("list records: %w", err)
		}
		if err := visit(keys); err != nil {
			return err
		}
		if len(keys) < listPage {
			return nil
		}
		after = keys[len(keys)-1]
	}
}

// eachRecord calls visit for the wanted records under a prefix, in the order of their keys.
// Records that are deleted meanwhile are omitted.
func eachRecord(ctx context.Context, records storage.RecordStore, prefix string, wanted func(key string) bool, visit func(stored) error) error {
	return eachKey(ctx, records, prefix, func(page []string) error {
		keys := slices.DeleteFunc(slices.Clone(page), func(key string) bool { return !wanted(key) })
		for chunk := range slices.Chunk(keys, maxReads) {
			found, err := readAll(ctx, records, chunk)
			if err != nil {
				return err
			}
			for _, one := range found {
				if err := visit(*one); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// readAll reads records in parallel and returns those that exist, in order.
func readAll(ctx context.Context, records storage.RecordStore, keys []string) ([]*stored, error) {
	all := make([]*stored, len(keys))
	g, ctx := errgroup.WithContext(ctx)
	for i, key := range keys {
		g.Go(panics.Func(ctx, func() (err error) {
			all[i], err = readOne(ctx, records, key)
			return err
		}))
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(one *stored) bool { return one == nil }), nil
}

// readOne returns nil for a record that does not exist.
func readOne(ctx context.Context, records storage.RecordStore, key string) (*stored, error) {
	rec, err := records.Get(ctx, key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return nil, nil
	case record.LacksBody(err):
		return &stored{Record: storage.Record{Key: key}, readErr: err}, nil
	case err != nil:
		return nil, fmt.Errorf("read record %s: %w", key, err)
	}
	return &stored{Record: rec}, nil
}
