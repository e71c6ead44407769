package create

import (
	"fmt"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// numberedLines returns n lines, with the line's number in place of each %[1]d.
func numberedLines(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestPathListStopsAtItsLimit(t *testing.T) {
	speedtest.Slow(t)
	const limit = 1_000_000
	full := numberedLines("d/%d\n", limit)
	for name, tc := range map[string]struct {
		list    string
		refused bool
	}{
		"at the limit":      {full, false},
		"duplicates":        {full + "\nd/1\nd/2\n", false},
		"find":              {"d\n" + full, false},
		"find with a slash": {"d/\n" + full, false},
		"find -depth":       {full + "d\n", false},
		// The NUL byte would cause a different error if the rest of the list were examined.
		"one more":          {full + "e\n\x00", true},
		"a folder for each": {numberedLines("%d/f\n", limit+1) + "\x00", true},
	} {
		c := newGetCommand(parse(t, getCmd))
		c.App.Stdin = strings.NewReader(tc.list)
		c.filesFrom = []string{"-"}
		_, err := c.selector.readPaths()
		if errcode.Has(err, errcode.TooLarge) != tc.refused || (err != nil && !tc.refused) {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, tc.refused)
		}
	}
}

func TestPatternListStopsAtItsLimit(t *testing.T) {
	full := numberedLines("%016d\n", 1<<16)
	for name, tc := range map[string]struct {
		list    string
		refused bool
	}{
		"at the limit": {full, false},
		"duplicates":   {full + full, false},
		"comments":     {numberedLines("# %016d\n", 1<<16) + full, false},
		"one more":     {full + "a\n\x00", true},
	} {
		c := newGetCommand(parse(t, getCmd))
		c.App.Stdin = strings.NewReader(tc.list)
		_, err := c.selector.readPatterns("--include-from", []string{"-"})
		if errcode.Has(err, errcode.TooLarge) != tc.refused || (err != nil && !tc.refused) {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, tc.refused)
		}
	}
}

func TestUploadListStopsAtItsLimit(t *testing.T) {
	speedtest.Slow(t)
	full := numberedLines("%d\n", maxTargets)
	for last, refused := range map[string]bool{"1\n# a comment\n": false, "another\n": true} {
		c := &putCommand{command: parse(t, putCmd, "-i", "-")}
		c.App.Stdin = strings.NewReader(full + last)
		_, err := c.readSources()
		if (err != nil) != refused || (refused && !strings.Contains(cli.Describe(err).GetMessage(), "too many source files")) {
			t.Errorf("ending in %q: got %v, want a refusal: %t", last, err, refused)
		}
	}
}
