package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	pageLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	pageHeading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	// notInAnchor matches the characters of a heading that its anchor omits.
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// TestLinksLead checks that each relative link in the manual points to an existing file and
// heading.
func TestLinksLead(t *testing.T) {
	var pages []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/adr/*.md", "docs/dev/*.md", "deploy/*.md", "deploy/helm/godwit/*.md"} {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	links := 0
	for _, page := range pages {
		for _, m := range pageLink.FindAllStringSubmatch(read(t, page), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %s: %v", page, m[1], err)
			} else if anchor != "" && !slices.Contains(anchors(read(t, target)), anchor) {
				t.Errorf("%s: %s: there is no such heading", page, m[1])
			}
		}
	}
	if links < 40 {
		t.Errorf("only %d links", links)
	}
}

// anchors are the names that links give the headings of a page.
func anchors(page string) (names []string) {
	for _, m := range pageHeading.FindAllStringSubmatch(page, -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(m[1]), "")
		names = append(names, strings.ReplaceAll(name, " ", "-"))
	}
	return names
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// TestPagesShowTheExamples checks that the pages show the scripts that the tests of package node run.
func TestPagesShowTheExamples(t *testing.T) {
	for page, script := range map[string]string{"python.md": "download.py", "nightly.md": "after-sync.sh", "inbox.md": "unpack.sh"} {
		if !strings.Contains(read(t, filepath.Join(root, "docs", page)), read(t, filepath.Join(root, "docs/examples", script))) {
			t.Errorf("docs/%s does not show the current docs/examples/%s", page, script)
		}
	}
}

// TestSampleIsTheExample checks that the program on the Go client's page is the compiled example.
func TestSampleIsTheExample(t *testing.T) {
	_, example, _ := strings.Cut(read(t, filepath.Join(root, "client/example/main.go")), "\npackage main\n")
	if !strings.Contains(read(t, filepath.Join(root, "docs/client.md")), "```go\npackage main\n"+example+"```\n") {
		t.Error("docs/client.md has another program than client/example/main.go")
	}
}
