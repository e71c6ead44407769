package systemtest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// releasedHeading matches the changelog's heading of a published release, which has its commit.
	releasedHeading = regexp.MustCompile(`(?m)^## \S+ \(`)
	// breakName matches the name in a line of breaks.txt.
	breakName = regexp.MustCompile("`[^`]+`")
)

// upgradeNotes returns the changelog's upgrade notes for the next release.
func upgradeNotes(changelog string) string {
	next := releasedHeading.Split(changelog, 2)[0]
	_, notes, _ := strings.Cut(next, "\n### Upgrade notes\n")
	notes, _, _ = strings.Cut(notes, "\n### ")
	return notes
}

// compareSurfaces returns a message for each released line that is gone without being listed in breaks, and for each
// line of breaks that is not a break or that the changelog does not name.
func compareSurfaces(released, now []string, breaks, changelog string) (problems []string) {
	gone := slices.DeleteFunc(slices.Clone(released), func(line string) bool { return slices.Contains(now, line) })
	notes := upgradeNotes(changelog)
	var listed []string
	for line := range strings.SplitSeq(breaks, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		plain := strings.ReplaceAll(line, "`", "")
		listed = append(listed, plain)
		switch name := breakName.FindString(line); {
		case !slices.Contains(gone, plain):
			problems = append(problems, "in breaks.txt, but unchanged or not in surface.txt: "+line)
		case name == "":
			problems = append(problems, "in breaks.txt, but without a name in backticks: "+line)
		case !strings.Contains(notes, name):
			problems = append(problems, fmt.Sprintf("the changelog's upgrade notes do not name %s: %s", name, line))
		}
	}
	for _, line := range gone {
		if !slices.Contains(listed, line) {
			problems = append(problems, "removed or changed since the last release, but not in breaks.txt: "+line)
		}
	}
	return problems
}

func TestCompareSurfaces(t *testing.T) {
	const (
		notes    = "\n### Upgrade notes\n\n`--old` is removed.\n"
		next     = "# Changelog\n\n## Unreleased\n"
		unlisted = "but not in breaks.txt"
		unnamed  = "do not name `--old`"
		noBreak  = "unchanged or not in surface.txt"
	)
	released := []string{"flag --kept", "flag --old"}
	reduced := []string{"flag --kept"}
	for _, tt := range []struct {
		name              string
		now               []string
		breaks, changelog string
		want              string
	}{
		{"addition", []string{"flag --kept", "flag --new", "flag --old"}, "# comment\n", next, ""},
		{"listed and named", reduced, "flag `--old`\n", next + notes, ""},
		{"during a release", reduced, "flag `--old`\n", "# Changelog\n\n## 1.1.0\n" + notes, ""},
		{"under a subheading", reduced, "flag `--old`\n", next + "\n### Upgrade notes\n\n#### Commands\n\n`--old`\n", ""},
		{"not listed", reduced, "", next + notes, unlisted},
		{"no name", reduced, "flag --old\n", next + notes, "without a name"},
		{"no notes", reduced, "flag `--old`\n", next, unnamed},
		{"another name", reduced, "flag `--old`\n", next + "\n### Upgrade notes\n\n`--older`\n", unnamed},
		{"another section", reduced, "flag `--old`\n", next + "\n### Upgrade notes\n\n### Fixed\n\n`--old`\n", unnamed},
		{"notes of the last release", reduced, "flag `--old`\n", next + "\n## 1.0.0 (abcdef0)\n" + notes, unnamed},
		{"still there", released, "flag `--old`\n", next + notes, noBreak},
		{"never released", released, "command `--old`\n", next + notes, noBreak},
	} {
		got := strings.Join(compareSurfaces(released, tt.now, tt.breaks, tt.changelog), "\n")
		if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
