//go:build integration || race

package systemtest

import (
	"fmt"
	"os"
	"testing"
)

func TestSlotsLimitTheFilesOfACommand(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	if err := os.WriteFile("file", []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	url, overlaps := serveSerially(t)
	list := ""
	for i := range 8 {
		w.godwit(t, 0, "put", "file", fmt.Sprint(url, i), "--host-connections=1")
		list += fmt.Sprint(url, i, "\n")
	}
	if err := os.WriteFile("list", []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}
	w.godwit(t, 0, "get", "-i", "list", "listed/", "--slots=1")
	w.godwit(t, 0, "cp", "-r", url, "folder/", "--slots=1")
	if n := overlaps.Load(); n > 0 {
		t.Errorf("with --slots=1, %d requests arrived during another, want none", n)
	}
	w.godwit(t, 2, "get", "-i", "list", "listed/", "--slots=-1")
}
