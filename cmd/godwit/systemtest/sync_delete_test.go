//go:build integration || race

package systemtest

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// changeStatus repeats a change of a file until its status change time differs, which takes one tick of the kernel's clock.
func changeStatus(t *testing.T, path string, change func() error) {
	t.Helper()
	tick := func() time.Time {
		writeFiles(t, ".", map[string]string{"clock": path})
		info, err := os.Stat("clock")
		if err != nil {
			t.Fatal(err)
		}
		return info.ModTime()
	}
	for began := tick(); !tick().After(began); {
	}
	if err := change(); err != nil {
		t.Fatal(err)
	}
}

func TestDeleteAfterStatusChange(t *testing.T) {
	rewrite := func() error {
		if err := os.WriteFile("b/x", []byte("9"), 0o600); err != nil {
			return err
		}
		return os.Chtimes("b/x", time.Time{}, time.Unix(1e9, 0))
	}
	for name, c := range map[string]struct {
		change func() error
		kept   bool
	}{
		"hard link":                   {change: func() error { return os.Link("b/x", "snapshot") }},
		"mode":                        {change: func() error { return os.Chmod("b/x", 0o640) }},
		"other content, the old time": {change: rewrite, kept: true},
		"other content":               {change: func() error { return os.WriteFile("b/x", []byte("99"), 0o600) }, kept: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(speedtest.MemoryDir(t))
			w.addState(t, []string{"a/x=1", "a/y=2"})
			w.godwit(t, 0, "sync", "a", "b", "--delete")
			changeStatus(t, "b/x", c.change)
			if err := os.Remove("a/x"); err != nil {
				t.Fatal(err)
			}
			out := w.godwit(t, 0, "sync", "a", "b", "--delete", "-q")
			_, kept := filesIn(t, "b")["x"]
			if warned := strings.Contains(out, "--delete kept 1 file"); kept != c.kept || warned != c.kept {
				t.Errorf("the copy is kept: %t, with a warning: %t; want %t for both\n%s", kept, warned, c.kept, out)
			}
		})
	}
}

func TestDeleteBelowAFolderThatBecameALink(t *testing.T) {
	for _, flag := range []string{"--delete", "--delete=all", "--delete-excluded --include {x,y,z,*.txt}"} {
		w := newCopyWorld(t)
		t.Chdir(speedtest.MemoryDir(t))
		w.addState(t, []string{"a/photos/x=1", "a/photos.txt=2", "a/photos2/y=3", "a/z=4"})
		command := strings.Fields("sync -q a b --links skip " + flag)
		w.godwit(t, 0, command...)
		for _, err := range []error{os.Rename("a/photos", "disk"), os.Symlink("../disk", "a/photos"), os.RemoveAll("a/photos2")} {
			if err != nil {
				t.Fatal(err)
			}
		}
		sync := func(warns bool, want ...string) {
			t.Helper()
			out := w.godwit(t, 0, command...)
			if got := slices.Sorted(maps.Keys(filesIn(t, "b"))); !slices.Equal(got, want) || strings.Contains(out, "symlink") != warns {
				t.Errorf("sync %s leaves %q, want %q and a warning: %t\n%s", flag, got, want, warns, out)
			}
		}
		sync(true, "photos.txt", "photos/x", "z")
		sync(true, "photos.txt", "photos/x", "z")
		if err := os.Remove("a/photos"); err != nil {
			t.Fatal(err)
		}
		sync(false, "photos.txt", "z")
	}
}

func TestBackupsOfOneSecond(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(speedtest.MemoryDir(t))
	var want []string
	for version := range 5 {
		want = append(want, fmt.Sprint(version))
		writeFiles(t, "a", map[string]string{"x": want[version]})
		w.godwit(t, 0, "sync", "a", "b", "--backup-suffix", ".{time}", "--compare", "checksum")
	}
	if got := slices.Sorted(maps.Values(filesIn(t, "b"))); !slices.Equal(got, want) {
		t.Errorf("five syncs have kept the versions %q, want %q", got, want)
	}
}
