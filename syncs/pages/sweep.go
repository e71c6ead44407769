package pages

import (
	"context"
	"iter"
	"math"
	"path"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"godwit/internal/panics"
	"godwit/storage"
	"godwit/syncs/plan"
)

const (
	// listLimit is the number of keys per list request.
	listLimit = 1000
	// parallelDeletes is the number of pages that are removed concurrently.
	parallelDeletes = 8
)

// Sweep removes the pages of all runs numbered up to and including through, except those referenced by a table in keep.
// Those runs must be permanently finished, and keep must include the index. Later runs may be active.
func (s *Store) Sweep(ctx context.Context, through int64, keep ...plan.Table) error {
	named := make(map[string]bool)
	for _, table := range keep {
		var failure error
		s.walk(ctx, table, Query{}, func(ref plan.PageRef, err error) bool {
			named[ref.Name] = true
			if err != nil && !IsLost(err) { // the children of a lost page are unreachable
				failure = err
			}
			return failure == nil
		})
		if failure != nil {
			return failure
		}
	}
	return s.removeIf(ctx, func(name string) bool { return !named[name] && runOf(name) <= through })
}

// RemoveBetween removes the pages of all runs whose number n satisfies after < n < before. No table may refer to them.
func (s *Store) RemoveBetween(ctx context.Context, after, before int64) error {
	return s.removeIf(ctx, func(name string) bool { return after < runOf(name) && runOf(name) < before })
}

func (s *Store) removeIf(ctx context.Context, unused func(name string) bool) error {
	group, ctx := errgroup.WithContext(storage.WithPriority(ctx, storage.PriorityBackground))
	group.SetLimit(parallelDeletes)
	for object, err := range list(ctx, s.objects, s.prefix) {
		if err != nil || unused(strings.TrimPrefix(object.Key, s.prefix)) {
			group.Go(panics.Func(ctx, func() error {
				if err != nil {
					return err
				}
				return s.objects.Delete(ctx, object.Key, object.Version)
			}))
		}
	}
	return group.Wait()
}

// Remove removes all pages of the sync.
func (s *Store) Remove(ctx context.Context) error { return s.Sweep(ctx, math.MaxInt64) }

// runOf returns the run that wrote a page.
func runOf(name string) int64 {
	number, _, _ := strings.Cut(name, "-")
	run, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return math.MaxInt64
	}
	return run
}

// list yields the objects below a prefix, in order. An error ends the sequence.
func list(ctx context.Context, objects Objects, prefix string) iter.Seq2[storage.Listed, error] {
	return func(yield func(storage.Listed, error) bool) {
		for after := ""; ; {
			listed, err := objects.ListVersions(ctx, prefix, after, listLimit)
			if err != nil {
				yield(storage.Listed{}, err)
				return
			}
			for _, object := range listed {
				after = object.Key
				if !yield(object, nil) {
					return
				}
			}
			if len(listed) < listLimit {
				return
			}
		}
	}
}

// Owner identifies a current or former sync that has stored pages.
type Owner struct{ Name, Prefix string }

// Owners returns the syncs that have stored pages.
func Owners(ctx context.Context, objects Objects) (owners []Owner, _ error) {
	for object, err := range list(ctx, objects, Root) {
		if err != nil {
			return nil, err
		}
		folder, _, isPage := strings.Cut(strings.TrimPrefix(object.Key, Root), "/")
		name := strings.TrimSuffix(folder, path.Ext(folder))
		owner := Owner{name, Root + folder + "/"}
		known := len(owners) > 0 && owners[len(owners)-1] == owner
		if isPage && name != "" && !known {
			owners = append(owners, owner)
		}
	}
	return owners, nil
}
