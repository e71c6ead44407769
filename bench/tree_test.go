//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// makeTree creates a set of files in a new folder.
func makeTree(t *testing.T, files fileSet, scale float64) tree {
	t.Helper()
	folder := t.TempDir()
	must(t, files(t.Context(), folder, scale))
	made, err := readTree(folder)
	must(t, err)
	return made
}

func TestScaleShrinksFileSets(t *testing.T) {
	for want, got := range map[string]tree{
		"32 KiB":                         makeTree(t, oneFile(64*kib), 0.5),
		"1 KiB":                          makeTree(t, oneFile(2*gib), 1e-9),
		"1024 KiB":                       makeTree(t, sparseFile(2*mib), 0.5),
		"10 files of 4 KiB":              makeTree(t, manyFiles(10_000, 4*kib), 0.001),
		"4 KiB":                          makeTree(t, manyFiles(10_000, 4*kib), 1e-9),
		"20 files in 20 folders, 20 KiB": makeTree(t, manyFolders(2000), 0.01),
	} {
		if got.String() != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCopyTreeScalesFilesAndFolders(t *testing.T) {
	source := makeTree(t, manyFolders(8), 1)
	for scale, want := range map[float64]int{0.25: 2, 1: 8, 3: 8} {
		folder := t.TempDir()
		must(t, copyTree(source.root, folder, scale))
		got, err := readTree(folder)
		if err != nil || len(got.files) != want || got.folders != want {
			t.Errorf("scale %v: %s, %v", scale, got, err)
		}
	}
}

func TestCheckCopyFindsEveryDifference(t *testing.T) {
	const size = 256 * kib // two buffers exactly
	source := makeTree(t, oneFile(size), 1)
	for name, corrupt := range map[string]func(path string) error{
		"missing": os.Remove,
		"shorter": func(path string) error { return os.Truncate(path, size-1) },
		"longer":  func(path string) error { return os.Truncate(path, size+1) },
		"extra":   func(path string) error { return makeFile(path+".part", strings.NewReader("")) },
		"last byte": func(path string) error {
			content, err := os.ReadFile(path)
			must(t, err)
			content[size-1]++
			return os.WriteFile(path, content, 0o644)
		},
	} {
		folder := t.TempDir()
		must(t, copyTree(source.root, folder, 1))
		must(t, source.checkCopy(folder))
		must(t, corrupt(filepath.Join(folder, fileName)))
		if source.checkCopy(folder) == nil {
			t.Errorf("%s: not noticed", name)
		}
	}
}

func TestCheckListing(t *testing.T) {
	source := tree{files: []treeFile{{path: "1/a"}, {path: "a"}}}
	for text, right := range map[string]bool{
		"  1024  2026-03-01T08:15:02Z  1/a\n  -  -  a\n": true,
		"a\n1/a\n":    true,
		"":            false,
		"1/a\n":       false,
		"1/a\n1/a\n":  false,
		"1/a\na\nb\n": false,
	} {
		if err := source.checkListing(text); (err == nil) != right {
			t.Errorf("checkListing(%q) = %v, want success: %t", text, err, right)
		}
	}
}
