//go:build integration || race

package systemtest

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestMoveLinksWithTheirTarget(t *testing.T) {
	w := newCopyWorld(t)
	from := t.TempDir() + "/"
	to := t.TempDir() + "/"
	writeDated(t, from+"lib.so.1.2", "code", time.Now())
	if err := errors.Join(os.Symlink("lib.so.1.2", from+"lib.so.1"), os.Symlink("lib.so.1", from+"lib.so")); err != nil {
		t.Fatal(err)
	}
	w.exits(t, 0, "mv", from+"lib.so.1.2", from+"lib.so.1", from+"lib.so", to)
	for _, name := range []string{"lib.so", "lib.so.1", "lib.so.1.2"} {
		if got, err := os.ReadFile(to + name); string(got) != "code" {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
	if left, _ := os.ReadDir(from); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
