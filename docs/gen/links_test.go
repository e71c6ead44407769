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
	pages := filesMatching(t, "*.md", "docs/*.md", "docs/guide/*.md", "docs/adr/*.md", "docs/dev/*.md", "deploy/*.md", "deploy/helm/godwit/*.md",
		"examples/*.md", "examples/*/*.md")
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

// TestIndexLinksEveryPage checks that docs/README.md is a complete index of the reference.
func TestIndexLinksEveryPage(t *testing.T) {
	_, index, _ := strings.Cut(read(t, filepath.Join(root, "docs/README.md")), "\n## All pages\n")
	for _, page := range filesMatching(t, "docs/*.md") {
		if name := filepath.Base(page); name != "README.md" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

// TestManualLinksNoDesignNote checks that users are not sent to the notes for maintainers.
func TestManualLinksNoDesignNote(t *testing.T) {
	// These two are tables that users may want to read too.
	allowed := []string{"dev/quirks.md", "dev/web-error-status.md"}
	for _, page := range filesMatching(t, "docs/*.md", "docs/guide/*.md") {
		for _, m := range pageLink.FindAllStringSubmatch(read(t, page), -1) {
			file, _, _ := strings.Cut(strings.TrimPrefix(m[1], "../"), "#")
			isNote := strings.HasPrefix(file, "adr/") || strings.HasPrefix(file, "dev/")
			if isNote && !slices.Contains(allowed, file) {
				t.Errorf("%s links to the design note %s; state the fact on the page instead", page, m[1])
			}
		}
	}
}
