//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestNewSyncKnowsTheDiskOfAnEarlierOne(t *testing.T) {
	for name, c := range map[string]struct {
		// left are the files in the mount point after the disk is gone.
		left   map[string]string
		source string
		flags  []string
		// outer makes the earlier sync copy the folder around the mount point.
		outer  bool
		remove bool
		code   int
	}{
		"empty mount point": {code: 4},
		"stray file":        {left: map[string]string{"log": "x"}, code: 4},
		"empty subfolder":   {source: "photos", code: 4},
		"inner disk":        {outer: true, source: "..", code: 4},

		"files moved off the disk": {left: map[string]string{"photos/a": "1"}},
		"another folder":           {left: map[string]string{"notes/b": "2"}, source: "notes"},
		"outside the mount point":  {source: "../plain"},
		"inner disk excluded":      {outer: true, source: "..", flags: []string{"--exclude", "/disk/"}},
		"inner files moved":        {outer: true, source: "..", left: map[string]string{"photos/a": "1"}},
		"earlier sync removed":     {remove: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			point := filepath.Join(t.TempDir(), "disk")
			if err := os.Mkdir(point, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := syscall.Mount("tmpfs", point, "tmpfs", 0, "size=1m"); err != nil {
				t.Skip("this user cannot mount a file system")
			}
			writeFiles(t, point, map[string]string{"photos/a": "1"})
			backups := t.TempDir()
			first := point
			if c.outer {
				first = filepath.Dir(point)
			}
			w.exits(t, 0, "sync", "create", "monday", first, backups+"/monday")
			w.exits(t, 0, "sync", "run", "monday")
			if err := syscall.Unmount(point, syscall.MNT_DETACH); err != nil {
				t.Fatal(err)
			}

			writeFiles(t, point, c.left)
			source := filepath.Join(point, c.source)
			if err := os.MkdirAll(source, 0o700); err != nil {
				t.Fatal(err)
			}
			if c.remove {
				w.exits(t, 0, "sync", "rm", "monday")
			}
			for _, day := range []string{"/tuesday", "/wednesday"} {
				out := w.exits(t, c.code, append([]string{"sync", source, backups + day}, c.flags...)...)
				if c.code != 0 {
					wantInOutput(t, out, "source.unmounted")
				}
			}
			if !c.outer {
				w.exits(t, 0, "sync", "create", "thursday", source, backups+"/thursday")
				w.exits(t, c.code, "sync", "run", "thursday")
			}
		})
	}
}
