package create

import (
	"slices"
	"strings"
	"testing"
)

func TestListedPathsOfFind(t *testing.T) {
	for lines, want := range map[string][]string{
		". ./a ./d ./d/e ./d/e/f": {"a", "d/e/f"},
		"./a /d d/e":              {"a", "d", "d/e"},
		"./ ./a ./d/":             {"a", "d/"},
		"/srv /srv/d /srv/d/e":    {"d/e"},
		"/srv/d/ /srv2/a":         {"d/", "srv2/a"},
	} {
		if got := listedPaths(strings.Fields(lines), []string{"/srv/"}); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", lines, got, want)
		}
	}
}
