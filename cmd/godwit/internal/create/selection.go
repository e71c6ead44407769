package create

import (
	"context"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// selector builds a file filter from the selection flags and the lists they refer to.
type selector struct {
	*invocation

	// lists caches readLists results by flag, because a pipe can be read only once.
	lists map[string][]string
}

func (sel *selector) filter(ctx context.Context, source *pb.Endpoint) (*pb.SyncFilter, error) {
	included, err := sel.readPatterns("--include-from", sel.includeFrom)
	if err != nil {
		return nil, err
	}
	excluded, err := sel.readPatterns("--exclude-from", sel.excludeFrom)
	if err != nil {
		return nil, err
	}
	paths, err := sel.readPaths()
	if err != nil {
		return nil, err
	}
	if paths, err = sel.selectedPaths(ctx, source, paths); err != nil {
		return nil, err
	}
	m := &pb.SyncFilter{
		Include: slices.Concat(sel.include, included),
		Exclude: slices.Concat(sel.exclude, excluded),
		Files:   paths,
		MinSize: int64(sel.minSize),
		MaxSize: int64(sel.maxSize),
		MinAge:  optionalDuration(sel.minAge),
		MaxAge:  optionalDuration(sel.maxAge),
	}
	switch { // an empty list would select everything
	case len(sel.includeFrom) > 0 && len(m.GetInclude()) == 0:
		return nil, cli.Usagef("--include-from: list contains no patterns")
	case len(sel.filesFrom) > 0 && len(m.GetFiles()) == 0:
		return nil, cli.Usagef("--files-from: list contains no paths")
	}
	return m, nil
}
