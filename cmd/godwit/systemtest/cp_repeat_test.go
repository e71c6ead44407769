//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

func TestRepeatedCopyAsksTheFileServer(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	for _, kind := range []string{"sftp", "ftp", "webdav"} {
		t.Run(kind, func(t *testing.T) {
			w := newCopyWorld(t)
			hourAgo := time.Now().Add(-time.Hour)
			to := w.destination(t, kind)
			write := func(folder, content string, modified time.Time) string {
				path := filepath.Join(folder, "x y")
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
				if err := os.Chtimes(path, modified, modified); err != nil {
					t.Fatal(err)
				}
				return path
			}
			a := write(t.TempDir(), "A", hourAgo)
			b := write(t.TempDir(), "B", hourAgo)
			cp := func(want string, args ...string) string {
				t.Helper()
				out := w.cp(t, 0, slices.Concat(args, to.Flags)...)
				if got := to.Get("x y"); string(got) != want {
					t.Fatalf("the server has %q, want %q\n%s", got, want, out)
				}
				return out
			}
			cp("A", a, to.URL)
			if out := cp("A", a, to.URL); !strings.Contains(out, "already complete") {
				t.Errorf("an unchanged result: %s", out)
			}
			if err := os.Remove(filepath.Join(to.Folder, "x y")); err != nil {
				t.Fatal(err)
			}
			cp("A", a, to.URL)
			const overwrite = "--if-exists=overwrite"
			cp("A", a, to.URL+"x y", overwrite)
			cp("B", b, to.URL, overwrite)
			cp("A", a, to.URL+"x y", overwrite)
			write(to.Folder, "C", hourAgo.Add(time.Minute))
			cp("A", a, to.URL+"x y", overwrite)
		})
	}
}
