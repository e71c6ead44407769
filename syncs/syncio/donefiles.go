package syncio

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"

	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// maxCoveredFiles bounds the paths that [Lister.WithDeliveries] adds.
const maxCoveredFiles = 100_000

// FindDoneFiles looks up done files at the source, including those that the filter excludes.
func (l *Lister) FindDoneFiles(ctx context.Context, paths []string) (map[string]plan.File, error) {
	unfiltered := *l
	unfiltered.rules = &plan.Rules{}
	found := make(map[string]plan.File, len(paths))
	for _, f := range unfiltered.statAll(ctx, l.source, paths) {
		if f.Err != nil && (f.Path == "" || f.Err.Code.Retryable()) {
			return nil, f.Err
		}
		found[f.Path] = f
	}
	return found, nil
}

// ListSpan is like [Lister.ListSource] for a range of paths.
func (l *Lister) ListSpan(ctx context.Context, span filter.Span) iter.Seq[plan.File] {
	return func(yield func(plan.File) bool) {
		for f := range l.ListSource(ctx, span.After) {
			if span.EndsBefore(f.Path) || !yield(f) {
				return
			}
		}
	}
}

// WithDeliveries adds to sorted paths their done files, and all selected files that those cover.
func (l *Lister) WithDeliveries(ctx context.Context, paths []string) ([]string, error) {
	pattern := l.rules.Filter.Done
	var candidates []string
	for _, path := range paths {
		candidates = append(candidates, pattern.For(path)...)
		if pattern.Matches(path) {
			candidates = append(candidates, path)
		}
	}
	slices.Sort(candidates)
	found, err := l.FindDoneFiles(ctx, slices.Compact(candidates))
	maps.DeleteFunc(found, func(_ string, f plan.File) bool { return !f.IsDoneFile() })
	if len(found) == 0 {
		return paths, err
	}
	doneFiles := slices.Collect(maps.Keys(found))
	exists := func(path string) bool { return found[path].Path != "" }
	all := slices.Concat(paths, doneFiles)
	for f := range l.ListSpan(ctx, pattern.Span(doneFiles)) {
		path := cmp.Or(f.Original, f.Path)
		switch {
		case f.Err != nil && f.Path == "":
			return nil, f.Err
		case len(all) > len(paths)+maxCoveredFiles:
			return nil, errcode.Errorf(errcode.TooLarge, "marker files cover more than %d files; run the whole sync", maxCoveredFiles)
		case f.Err == nil && l.rules.Filter.SelectsPath(path) && slices.ContainsFunc(pattern.For(path), exists):
			all = append(all, path)
		}
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
