package syncio

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"iter"
	"maps"
	"slices"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// maxCoveredFiles limits the number of paths that [Lister.WithDeliveries] adds.
const maxCoveredFiles = 100_000

// FindDoneFiles looks up the given done files (completion markers) at the source, even if the filter excludes them.
func (l *Lister) FindDoneFiles(ctx context.Context, paths []string) (map[string]plan.File, error) {
	unfiltered := *l
	unfiltered.rules = &plan.Rules{}
	found := make(map[string]plan.File, len(paths))
	for _, f := range unfiltered.statAll(ctx, l.source, paths) {
		if failsLookup(f.Path, f.Err) {
			return nil, f.Err
		}
		found[f.Path] = f
	}
	return found, nil
}

// failsLookup reports whether err, which may be nil, fails the whole lookup and not only the file at path.
func failsLookup(path string, err *errcode.Error) bool {
	return err != nil && (path == "" || err.Code.Retryable())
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

// WithDeliveries extends a sorted list of paths with their done files (completion markers) and with every selected file
// that those markers declare complete.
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

// FailBlockedDoneFiles sets an error on each done file (completion marker) in found that cannot be moved because its
// name is taken at the destination. Such a marker would stay at the source, and the next data file with the same name
// would appear complete while it was still being written.
func (l *Lister) FailBlockedDoneFiles(ctx context.Context, found map[string]plan.File) error {
	return l.policy.checkDoneFiles(ctx, l, found)
}

func (deliverer) checkDoneFiles(ctx context.Context, l *Lister, found map[string]plan.File) error {
	if l.rules.MayReplace() {
		return nil
	}
	paths := slices.DeleteFunc(slices.Sorted(maps.Keys(found)), func(path string) bool {
		f := found[path]
		return !f.IsDoneFile()
	})
	for _, existing := range l.statAll(ctx, l.destination, paths) {
		f := found[existing.Path]
		f.Err = l.checkRoom(ctx, &f, &existing)
		if failsLookup(existing.Path, f.Err) {
			return f.Err
		}
		found[existing.Path] = f
	}
	return nil
}

// checkRoom returns an error if the destination already has a file with the same name as the done file f but different
// content.
func (l *Lister) checkRoom(ctx context.Context, f, existing *plan.File) *errcode.Error {
	if existing.Err != nil || existing.Absent {
		return existing.Err
	}
	switch same, err := l.sameContent(ctx, f.Path, &f.Version, &existing.Version); {
	case same, backend.IsMissing(err): // the recipient may have just collected it
		return nil
	case err != nil:
		return backend.AsError(err)
	}
	return errcode.Errorf(errcode.DestExists, "not moved: a different marker file %q exists at the destination; "+
		"move it away, or keep both with --backup-suffix '.{time}'", f.Path)
}

func (l *Lister) sameContent(ctx context.Context, path string, source, destination *content.Version) (bool, error) {
	switch {
	case source.Kind != content.Regular || destination.Kind != content.Regular:
		return source.Kind == destination.Kind && source.ETag == destination.ETag, nil
	case source.Size == 0 && destination.Size == 0:
		return true, nil
	}
	want, err := digestOfFile(ctx, l.source, path)
	if err != nil {
		return false, err
	}
	got, err := digestOfFile(ctx, l.destination, path)
	return bytes.Equal(got, want), err
}

func digestOfFile(ctx context.Context, tree *filetree.Tree, path string) ([]byte, error) {
	f, err := tree.Open(ctx, path, true)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Body.Close() }()
	digest := sha256.New()
	if _, err := io.Copy(digest, f); err != nil {
		return nil, err
	}
	return digest.Sum(nil), nil
}
