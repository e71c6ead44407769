package pages

import (
	"context"
	"slices"
	"strings"

	"godwit/syncs/plan"
)

// CopyLosses saves the overwrites and deletions that a dry run planned, so that a real run can be restricted to them.
// It reads the dry run's plan from the store from, and writes those entries as pages of the given run.
func (s *Store) CopyLosses(ctx context.Context, run int64, from *Store, preview plan.Table) (losses plan.Table, _ error) {
	mayLose := func(c plan.Counts) bool { return c.Pending.Files+c.Deletable.Files+c.Removed > 0 }
	for page, err := range from.Pages(ctx, preview, Query{Where: mayLose}) {
		if err != nil {
			return nil, err
		}
		ref, err := s.Put(ctx, run, slices.DeleteFunc(page.Entries, func(e plan.Entry) bool { return !e.ShowsLoss() }))
		if err != nil {
			return nil, err
		}
		if losses, err = s.Append(ctx, run, losses, ref); err != nil {
			return nil, err
		}
	}
	return losses, nil
}

// Previewed looks up the given entries' paths in a dry run's stored plan, such as the table returned by
// [Store.CopyLosses].
func (s *Store) Previewed(ctx context.Context, losses plan.Table, entries []plan.Entry) (plan.Previewed, error) {
	shown := plan.Previewed{}
	var paths []string
	for i := range entries {
		paths = append(paths, entries[i].Path)
	}
	slices.Sort(paths)
	if len(paths) == 0 {
		return shown, nil
	}
	justBefore := paths[0][:max(len(paths[0])-1, 0)]
	for ref, err := range s.Refs(ctx, losses, Query{After: justBefore}) {
		if err != nil {
			return nil, err
		}
		if ref.Last < paths[0] {
			continue
		}
		page, err := s.Get(ctx, ref)
		if err != nil {
			return nil, err
		}
		for ; len(paths) > 0 && paths[0] <= ref.Last; paths = paths[1:] {
			if i, found := slices.BinarySearchFunc(page, paths[0], comparePath); found {
				shown[paths[0]] = page[i]
			}
		}
		if len(paths) == 0 {
			break
		}
	}
	return shown, nil
}

func comparePath(e plan.Entry, path string) int { return strings.Compare(e.Path, path) }
