//go:build integration || race

package systemtest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
)

// Of these destinations, only the WebDAV server cannot set times.
func TestMoveWarnsOnlyOfALostTime(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	for _, to := range placetest.Destinations(t, t.TempDir(), w.s3) {
		if to.Folder == "" && to.Kind != "s3" {
			continue
		}
		for name, c := range map[string]struct {
			age       time.Duration
			recursive bool
		}{
			"old":           {age: 100 * time.Hour},
			"old in folder": {age: 100 * time.Hour, recursive: true},
			"new":           {},
			"new in folder": {recursive: true},
		} {
			t.Run(to.Kind+"/"+name, func(t *testing.T) {
				dir := t.TempDir()
				path := filepath.Join(dir, name)
				modified := time.Now().Add(-c.age)
				if err := errors.Join(os.WriteFile(path, []byte(name), 0o600), os.Chtimes(path, modified, modified)); err != nil {
					t.Fatal(err)
				}
				args := []string{"mv", path, to.URL}
				if c.recursive {
					args = []string{"mv", "-r", dir + "/", to.URL}
				}
				output := w.exits(t, 0, slices.Concat(args, to.Flags)...)
				want := to.Kind == "webdav" && c.age > 0
				if got := strings.Contains(output, "modification time"); got != want {
					t.Errorf("warning about the time: got %t, want %t\n%s", got, want, output)
				}
			})
		}
	}
}
