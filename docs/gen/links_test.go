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
	pages := filesMatching(t, "*.md", "docs/*.md", "docs/adr/*.md", "docs/dev/*.md", "deploy/*.md", "deploy/helm/godwit/*.md")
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

// TestExamplesAreLinked checks that a page of the manual links to each example program.
func TestExamplesAreLinked(t *testing.T) {
	linked := map[string]bool{}
	for _, page := range filesMatching(t, "docs/*.md") {
		for _, m := range pageLink.FindAllStringSubmatch(read(t, page), -1) {
			linked[filepath.Join(filepath.Dir(page), m[1])] = true
		}
	}
	for _, example := range filesMatching(t, "docs/examples/*.*", "client/example/main.go") {
		if !linked[example] {
			t.Errorf("no page links to %s", example)
		}
	}
}

// filesMatching returns the files of the repository that match the patterns. Each pattern must
// have a match.
func filesMatching(t *testing.T, patterns ...string) (files []string) {
	t.Helper()
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("no file matches %s (%v)", pattern, err)
		}
		files = append(files, found...)
	}
	return files
}

// TestReadmeLinksEveryPage checks that the README is a complete index of the manual.
func TestReadmeLinksEveryPage(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs/*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages: %v", err)
	}
	_, index, _ := strings.Cut(read(t, filepath.Join(root, "README.md")), "\n## Manual\n")
	for _, page := range pages {
		if name := filepath.Base(page); !strings.Contains(index, "](docs/"+name+")") {
			t.Errorf("the README's index lacks docs/%s", name)
		}
	}
}
