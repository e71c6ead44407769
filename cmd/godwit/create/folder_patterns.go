package create

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/syncs"
)

// maxPatternWarnings is the number of patterns that get a warning of their own.
const maxPatternWarnings = 10

// listedPatterns returns the pattern on each line. As in rsync and rclone, a line that begins with
// # or ; is a comment.
func listedPatterns(lines []string) (patterns []string) {
	for _, line := range lines {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		// A no-break space may be part of a name, or may have been pasted in place of a space.
		plain := strings.ReplaceAll(line, "\u00a0", " ")
		patterns = append(patterns, slices.Compact([]string{plain, line})...)
	}
	return patterns
}

// checkPatterns refuses invalid patterns, which a node of an earlier version would accept, and warns
// of doubtful ones. The argument source is SRC as it was typed.
func (c *command) checkPatterns(m *pb.SyncFilter, source string) error {
	for _, text := range slices.Concat(m.GetInclude(), m.GetExclude(), m.GetFiles()) {
		if !utf8.ValidString(text) {
			return cli.Usagef("%s is not UTF-8; select such a name with a pattern that has ? for each other byte", cli.ShownPath(text))
		}
	}
	selection := syncs.Filter{Include: m.GetInclude(), Exclude: m.GetExclude()}.Compile()
	if e := selection.Err(); e != nil {
		return e
	}
	warnings := append(selection.Warnings(), sourceWarnings(slices.Concat(m.GetInclude(), m.GetExclude()), source)...)
	for _, warning := range warnings[:min(len(warnings), maxPatternWarnings)] {
		c.App.Warn(cli.Printable(warning))
	}
	if more := len(warnings) - maxPatternWarnings; more > 0 {
		c.App.Warn("there are warnings about " + cli.Counted(more, "more pattern", "more patterns"))
	}
	return nil
}

// sourceWarnings describes the patterns that begin with the path or the name of the source, as they
// do for tar, and for rsync without a slash after the source.
func sourceWarnings(patterns []string, source string) (warnings []string) {
	name := path.Base(source)
	for _, folder := range slices.Compact([]string{path.Clean(source), name}) {
		if _, err := os.Lstat(path.Join(source, folder)); err == nil || folder == "." {
			continue // the source has such a subfolder
		}
		for _, pattern := range patterns {
			relative := strings.TrimPrefix(strings.TrimPrefix(pattern, "- "), "/")
			if rest, found := strings.CutPrefix(relative, folder+"/"); found && rest != "" {
				warnings = append(warnings, fmt.Sprintf("the pattern %.80q begins with SRC, but patterns are relative to SRC; "+
					"write %.80q, or begin with ./ or **/ if SRC has such a subfolder", pattern, "/"+rest))
			}
		}
	}
	return warnings
}
