//go:build integration || race

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// absentPaths returns lines that exceed a record and an ordinary request, with the paths of files that do not exist.
func absentPaths(prefix string) string {
	var lines strings.Builder
	for i := range 800 {
		fmt.Fprint(&lines, prefix, "zz/", strings.Repeat(strings.Repeat("n", 209)+"/", 10), i, "\n")
	}
	return lines.String()
}

func TestLongListsOfPaths(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Chdir(root)
	writeFiles(t, ".", map[string]string{"list": "a\nd/b\ngone\n" + absentPaths("")})
	for name, flags := range map[string][]string{"here": nil, "service": {"--server", serveHere(t, root)}} {
		src := filepath.Join(root, name, "src") + "/"
		dst := filepath.Join(root, name, "dst") + "/"
		godwit := func(code int, args ...string) string {
			t.Helper()
			return w.godwit(t, code, slices.Concat(args, flags)...)
		}
		expect := func(folder, want string) {
			t.Helper()
			if got := strings.Join(slices.Sorted(maps.Keys(filesIn(t, filepath.Clean(folder)))), " "); got != want {
				t.Fatalf("%s has %q, want %q", folder, got, want)
			}
		}
		writeFiles(t, src, map[string]string{"a": "1", "d/b": "2", "unlisted": "3"})
		writeFiles(t, dst, map[string]string{"gone": "4", "other": "5"})

		if out := godwit(7, "sync", src, dst, "--files-from", "list", "--delete=all"); !strings.Contains(out, "is missing 800") {
			t.Errorf("sync does not count the missing paths:\n%s", out)
		}
		expect(dst, "a d/b other")
		godwit(7, "cp", "-r", src, root+"/"+name+"/copy/", "--files-from", "list")
		expect(name+"/copy", "a d/b")

		create := []string{"sync", "create", "n", src, root + "/" + name + "/named/"}
		if flags != nil { // without a schedule, a service would copy everything at once
			create = append(create, "--cron", "0 0 29 2 *")
		}
		godwit(0, create...)
		godwit(7, "sync", "run", "n", "--files-from", "list", "--dry-run")
		godwit(7, "sync", "run", "n", "--files-from", "list")
		expect(name+"/named", "a d/b")
		godwit(0, "sync", "set", "n", "--files-from", "list")
		godwit(0, "sync", "set", "n", "--keep-runs", "3")
		godwit(7, "sync", "run", "n")
		expect(name+"/named", "a d/b")

		writeFiles(t, dst, map[string]string{"a": "changed"})
		if out := godwit(7, "check", src, dst, "--files-from", "list"); strings.Contains(out, "unlisted") || strings.Contains(out, "other") {
			t.Errorf("check compares files that are not listed:\n%.1000s", out)
		}
		godwit(0, "rm", "-r", "--yes", dst, "--files-from", "list")
		expect(dst, "other")
		godwit(7, "mv", "-r", src, root+"/"+name+"/moved/", "--files-from", "list")
		expect(name+"/moved", "a d/b")
		expect(src, "unlisted")
	}
}

func TestRepeatedCopyOutlastsTheLossOfItsList(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	writeFiles(t, ".", map[string]string{"src/a": "1", "src/unlisted": "2", "list": "a\nb\n" + absentPaths("")})
	w.godwit(t, 7, "cp", "-r", "src/", "dst/", "--files-from", "list")
	if err := os.Rename(filepath.Join(w.data, "state", "pages"), filepath.Join(w.data, "lost")); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, "src", map[string]string{"b": "3"})
	w.godwit(t, 7, "cp", "-r", "src/", "dst/", "--files-from", "list")
	if got, want := filesIn(t, "dst"), map[string]string{"a": "1", "b": "3"}; !maps.Equal(got, want) {
		t.Errorf("copied %q, want %q", got, want)
	}
}

func TestLongListOfChecksums(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	sum := fmt.Sprintf("%x  ", sha256.Sum256([]byte("good")))
	// The server's file exceeds the first request for it.
	sums := sum + "a\n" + sum + "b\n" + strings.Repeat("# a comment\n", 300_000) + absentPaths(sum)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, sums) }))
	t.Cleanup(web.Close)
	writeFiles(t, "src", map[string]string{"a": "good", "b": "bad!", "undeclared": "3"})
	if out := w.godwit(t, 7, "sync", "src", "dst", "--checksum-file", web.URL+"/SHA256SUMS"); !strings.Contains(out, "checksum.mismatch") {
		t.Errorf("the output names no mismatch:\n%.1000s", out)
	}
	if got, want := filesIn(t, "dst"), map[string]string{"a": "good", "undeclared": "3"}; !maps.Equal(got, want) {
		t.Errorf("copied %q, want %q", got, want)
	}
}
