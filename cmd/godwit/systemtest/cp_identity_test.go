//go:build integration || race

package systemtest

import (
	"regexp"
	"strings"
	"testing"
)

func TestDifferentFolderCopiesHaveDifferentNames(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	writeFiles(t, ".", map[string]string{"a/x": "1"})
	nameOf := func(options string) string {
		out := w.cp(t, 0, append([]string{"-r", "a", "b", "-o", "json"}, strings.Fields(options)...)...)
		return regexp.MustCompile(`cp-[0-9a-f]{16}`).FindString(out)
	}
	plain := nameOf("")
	for options, wantSame := range map[string]bool{
		"--exclude=y": false, "--max-size=1K": false, "--max-age=1h": false, "--links=skip": false, "--if-exists=skip": true,
	} {
		if name := nameOf(options); (name == plain) != wantSame {
			t.Errorf("cp -r has the name %q, and with %s %q; want that they are equal: %t", plain, options, name, wantSame)
		}
	}
}

func TestUploadKeepsItsUser(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	writeFiles(t, ".", map[string]string{"f": "1"})
	url, _ := lowerCaseServer(t)
	w.godwit(t, 0, "put", "f", url, "--no-start", "--user=ann:1")
	w.godwit(t, 0, "put", "f", url, "--no-start", "--user=ann:2")
	if out := w.godwit(t, 5, "put", "f", url, "--user=bob:1"); !strings.Contains(out, "unfinished") {
		t.Errorf("the upload of another user says %q, want that the first one is unfinished", out)
	}
}
