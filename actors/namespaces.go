package actors

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/record"
	"godwit/internal/caller"
)

// Owned returns the kinds of records that exist in a namespace, such as "transfers". Finished records are included. As
// a side effect, it deletes the draft syncs left by dry runs, since they do not appear in any list.
func (s *System) Owned(ctx context.Context, ns string) (kinds []string, _ error) {
	ctx = caller.WithNamespace(ctx, ns)
	if err := s.syncs.RemoveDrafts(ctx); err != nil {
		return nil, err
	}
	entities := func(kind record.Kind) func() (int, error) {
		return func() (int, error) {
			ids, _, err := s.lists.Entities(ctx, entity.Query{Kind: kind, Limit: 1})
			return len(ids), err
		}
	}
	named := func(list func(ctx context.Context, ns, after string, limit int) ([]string, error)) func() (int, error) {
		return func() (int, error) {
			names, err := list(ctx, ns, "", 1)
			return len(names), err
		}
	}
	transfers := func() (int, error) {
		page, err := s.List(ctx, Query{Namespace: ns, Brief: true, Limit: 1})
		if err != nil {
			return 0, err
		}
		return len(page.Transfers), nil
	}
	for _, kind := range []struct {
		name  string
		count func() (int, error)
	}{
		{"syncs", entities(record.KindSync)},
		{"warm sets", named(s.records.WarmSets)},
		{"transfers", transfers},
		{"transfer groups", entities(record.KindGroup)},
		{"completion groups", entities(record.KindCompletion)},
		{"tasks", entities(record.KindTask)},
		{"remotes", named(s.records.Remotes)},
	} {
		n, err := kind.count()
		if err != nil {
			return nil, err
		}
		if n > 0 {
			kinds = append(kinds, kind.name)
		}
	}
	return kinds, nil
}
