package create

import (
	"context"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// maxPathFile is the size limit in bytes for a pattern or path list. It is large because every line may repeat the
// source path.
const maxPathFile = 64 << 20

// selector builds a file filter from the selection flags and the lists they refer to.
type selector struct {
	*invocation

	// lists caches readLists results by flag, because a pipe can be read only once.
	lists map[string][]string
}

func (sel *selector) filter(ctx context.Context, source *pb.Endpoint) (*pb.SyncFilter, error) {
	included, err := sel.readLists("--include-from", sel.includeFrom, cli.File.Lines)
	if err != nil {
		return nil, err
	}
	excluded, err := sel.readLists("--exclude-from", sel.excludeFrom, cli.File.Lines)
	if err != nil {
		return nil, err
	}
	paths, err := sel.readLists("--files-from", sel.filesFrom, cli.File.Names)
	if err != nil {
		return nil, err
	}
	if paths, err = sel.selectedPaths(ctx, source, paths); err != nil {
		return nil, err
	}
	m := &pb.SyncFilter{
		Include: slices.Concat(sel.include, listedPatterns(included)),
		Exclude: slices.Concat(sel.exclude, listedPatterns(excluded)),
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

// readLists returns the items in the files given for a flag: one per line, or NUL-separated with --from0.
func (sel *selector) readLists(flag string, names []string, read func(cli.File) ([]string, error)) ([]string, error) {
	if all, found := sel.lists[flag]; found {
		return all, nil
	}
	if sel.from0 {
		read = cli.File.ZeroSeparated
	}
	var all []string
	for _, name := range names {
		items, err := read(cli.File{Flag: flag, Name: name, Stdin: sel.App.Stdin, MaxSize: maxPathFile})
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(items, func(item string) bool { return strings.Contains(item, "\x00") }) {
			return nil, cli.Usagef("%s: list contains NUL bytes; use --from0 if its entries are NUL-separated", flag)
		}
		all = append(all, items...)
	}
	sel.lists[flag] = all
	return all, nil
}
