package repotest

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// summarized matches the packages that share the line of a folder above them in the tree.
var summarized = regexp.MustCompile(`^(\.$|(client|embedded|examples|protos|docs|deploy|internal/network|actors/internal/\w+|storage/backend/\w+)/)`)

// foldersOfTree returns the paths in the source tree on the architecture page.
func foldersOfTree(t *testing.T) map[string]bool {
	t.Helper()
	page, err := os.ReadFile("docs/dev/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Source tree\n")
	_, tree, _ := strings.Cut(section, "```\n")
	tree, _, _ = strings.Cut(tree, "```")

	folders := map[string]bool{}
	var names []string
	for line := range strings.Lines(tree) {
		name := strings.Fields(line)[0]
		depth := strings.Index(line, name) / 2
		names = append(names[:depth], name)
		folders[path.Join(names...)] = true
	}
	return folders
}

func TestTreeIsComplete(t *testing.T) {
	folders := foldersOfTree(t)
	for folder := range folders {
		if _, err := os.Stat(folder); err != nil {
			t.Errorf("the tree in docs/dev/architecture.md has a wrong folder: %v", err)
		}
	}
	for _, p := range packages(t) {
		if !folders[p.path()] && !supports.MatchString(p.path()) && !summarized.MatchString(p.path()) {
			t.Errorf("the tree in docs/dev/architecture.md lacks %s", p.path())
		}
	}
}
