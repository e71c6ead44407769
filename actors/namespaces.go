package actors

import (
	"context"

	"godwit/actors/record"
	"godwit/internal/caller"
)

// HasRecords reports whether a namespace has any transfer, even an ended one, or any group, task, sync,
// warm set or remote.
func (s *System) HasRecords(ctx context.Context, ns string) (bool, error) {
	ctx = caller.WithNamespace(ctx, ns)
	if page, err := s.List(ctx, Query{Namespace: ns, Brief: true, Limit: 1}); err != nil || len(page.Transfers) > 0 {
		return err == nil, err
	}
	for _, kind := range []record.Kind{record.KindCompletion, record.KindGroup, record.KindTask, record.KindSync} {
		if ids, _, err := s.Entities(ctx, kind, "", 1); err != nil || len(ids) > 0 {
			return err == nil, err
		}
	}
	names, err := s.records.WarmSets(ctx, ns, "", 1)
	if err == nil && len(names) == 0 {
		names, err = s.records.Remotes(ctx, ns, "", 1)
	}
	return len(names) > 0, err
}
