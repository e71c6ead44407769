package create

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/panics"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// listLookups is the maximum number of concurrent lookups for listed paths.
const listLookups = 8

// selectedPaths converts --files-from lines to paths in the source.
func (sel *selector) selectedPaths(ctx context.Context, source *pb.Endpoint, lines []string) ([]string, error) {
	paths, err := sel.relativePaths(ctx, source, lines)
	if err != nil || len(lines) == 0 {
		return nil, err
	}
	s, err := sel.Target.Session(ctx, sel.App)
	if err != nil {
		return nil, err
	}
	if sel.destroys() {
		if err := sel.checkListedURLs(ctx, s, source, lines); err != nil {
			return nil, err
		}
	}
	if !sel.from0 && slices.ContainsFunc(lines, textfile.IsUntidyPath) {
		if paths, err = sel.tidyPaths(ctx, s, source, lines, paths); err != nil {
			return nil, err
		}
	}
	return listedPaths(paths, nil), nil
}

// relativePaths returns the path within the source for each line.
func (sel *selector) relativePaths(ctx context.Context, source *pb.Endpoint, lines []string) ([]string, error) {
	paths, err := withoutURLs(source, lines)
	if err != nil {
		return nil, err
	}
	prefixes, err := sel.sourcePrefixes(ctx, source, slices.DeleteFunc(slices.Clone(paths), isBlank))
	for i := range paths {
		paths[i] = cmp.Or(listedPath(paths[i], prefixes), "/")
	}
	return paths, err
}

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }

// checkListedURLs rejects a --files-from URL with percent escapes if a file with that literal name exists, because the
// line could then refer to either of two files.
func (sel *selector) checkListedURLs(ctx context.Context, s *session.Session, source *pb.Endpoint, lines []string) error {
	var urls []string
	for _, line := range lines {
		if place.SchemeOf(line).Known() {
			bare, _ := place.CutLogin(line)
			urls = append(urls, address.LiteralURLs(bare)...)
		}
	}
	return lookUpAll(ctx, urls, func(url string) error {
		at := proto.CloneOf(source)
		at.Url = url
		found, err := sel.exists(ctx, s, at)
		if found {
			return cli.WithLocation(errAmbiguousURL(url), "--files-from")
		}
		return err
	})
}

// tidyPaths cleans up paths that contain backslashes or surrounding whitespace, provided that the cleaned path exists
// and the original does not. Commands that remove files reject such lines instead, because an earlier run may have
// removed the original, and the cleaned path would then refer to a different file.
func (sel *selector) tidyPaths(ctx context.Context, s *session.Session, source *pb.Endpoint, lines, paths []string) ([]string, error) {
	tidyLines := make([]string, len(lines))
	var untidy []int
	for i, line := range lines {
		tidyLines[i] = textfile.TidyPath(line)
		if tidyLines[i] != line {
			untidy = append(untidy, i)
		}
	}
	tidy, err := sel.relativePaths(ctx, source, tidyLines)
	if err != nil {
		return nil, err
	}
	err = lookUpAll(ctx, untidy, func(i int) error {
		if found, err := sel.exists(ctx, s, endpointIn(source, paths[i])); found || err != nil {
			return err
		}
		if isBlank(lines[i]) {
			paths[i] = ""
			return nil
		}
		switch found, err := sel.exists(ctx, s, endpointIn(source, tidy[i])); {
		case !found:
			return err
		case sel.destroys():
			return cli.WithAdvice(
				cli.Usagef("--files-from: %q not found in the source, but %q exists", paths[i], tidy[i]),
				"Remove whitespace around the listed paths and use / as the separator. With --from0, names are used exactly as given.")
		}
		paths[i] = tidy[i]
		return nil
	})
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" }), err
}

// lookUpAll calls lookUp for the items concurrently and stops at the first error. The first call runs alone, because
// sending a wrong password many times may lock the account.
func lookUpAll[T any](ctx context.Context, items []T, lookUp func(T) error) error {
	if len(items) == 0 {
		return nil
	}
	if err := lookUp(items[0]); err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	panics.ForEach(ctx, listLookups, items[1:], func(_ int, item T) {
		if ctx.Err() != nil {
			return
		}
		if err := lookUp(item); err != nil {
			fail(err)
		}
	})
	return context.Cause(ctx)
}
