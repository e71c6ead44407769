package create

import (
	"os"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// maxPatternWarnings is the maximum number of individual pattern warnings printed.
const maxPatternWarnings = 10

// listedPatterns returns the patterns that a line stands for. As in rsync and rclone, a line that begins with # or ; is
// a comment.
func listedPatterns(line string) []string {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' || line[0] == ';' {
		return nil
	}
	// A no-break space may be part of a name, or may have been pasted in place of a space.
	plain := strings.ReplaceAll(line, "\u00a0", " ")
	return slices.Compact([]string{plain, line})
}

// checkPatterns rejects invalid patterns. Patterns that look like mistakes cause a warning when copying, and an error
// in commands that remove files.
func (sel *selector) checkPatterns(m *pb.SyncFilter, source *pb.Endpoint) error {
	for _, text := range slices.Concat(m.GetInclude(), m.GetExclude(), m.GetFiles()) {
		if !utf8.ValidString(text) {
			return cli.Usagef("%s is not valid UTF-8; save the list as UTF-8, or use ? in place of each invalid byte", cli.ShownPath(text))
		}
	}
	patterns := filter.Patterns{Filter: filter.Filter{Include: m.GetInclude(), Exclude: m.GetExclude()}}
	selection := patterns.Filter.Compile()
	if e := selection.Err(); e != nil {
		return e
	}
	warnings := selection.Warnings()
	if sel.destroys() { // the node also checks the patterns against the folders
		if e := (plan.Destruction{Patterns: patterns}).Check(); e != nil {
			return e
		}
	} else {
		patterns.Source = localView(source)
		warnings = append(patterns.Mistakes(), warnings...)
	}
	for _, warning := range warnings[:min(len(warnings), maxPatternWarnings)] {
		sel.App.Warn(cli.Printable(warning))
	}
	if more := len(warnings) - maxPatternWarnings; more > 0 {
		sel.App.Warn("omitted warnings for " + cli.Counted(more, "more pattern", "more patterns"))
	}
	return nil
}

// localView returns what is known about a folder without contacting a server, for checking filter patterns. The checks
// only produce warnings, so they are not worth a request.
func localView(at *pb.Endpoint) filter.Folder {
	folder := place.EndAt(at.GetUrl())
	folder.Account.Remote = at.GetRemote()
	has := func(name string) bool {
		_, err := os.Lstat(path.Join(folder.Path(), name))
		return err == nil && folder.Scheme().IsLocal()
	}
	return filter.Folder{End: folder, Has: has}
}
