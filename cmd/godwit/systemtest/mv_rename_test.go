//go:build integration || race

package systemtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
)

func mustStat(t *testing.T, path string) fs.FileInfo {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info
}

func TestMoveWithinOnePlaceIsARename(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	for _, p := range placetest.Destinations(t, t.TempDir(), w.s3) {
		if p.Folder == "" {
			continue
		}
		t.Run(p.Kind, func(t *testing.T) {
			writeFiles(t, p.Folder, map[string]string{"a/d/x": "one", "taken/y": "other"})
			bothEnds := strings.ReplaceAll(strings.Join(p.Flags, " "), "--dest-", "--")
			file := mustStat(t, p.Folder+"/a/d/x")
			for _, step := range []struct{ command, result, says string }{
				{"mv -r @a @b", "b/d/x", "1 folder renamed with all its files"},
				{"mv -r @b @c --include x", "c/d/x", "1 renamed"},
				{"sync @c @e --remove-source", "e/d/x", "0 B copied"},
				{"mv @e/d/x @f/x", "f/x", ""},
				{"mv @f/* @g/", "g/x", ""},
				{"mv @g/x @taken/y --if-exists overwrite", "taken/y", ""},
			} {
				command := strings.ReplaceAll(step.command, "@", p.URL)
				out := w.exits(t, 0, strings.Fields(command+" "+bothEnds)...)
				renamed := os.SameFile(file, mustStat(t, filepath.Join(p.Folder, step.result)))
				if !renamed || !strings.Contains(out, step.says) || strings.Contains(out, "does not preserve") {
					t.Fatalf("%s: renamed: %v\n%s", step.command, renamed, out)
				}
			}
		})
	}
}

func TestMoveCopiesIfRenamesAreRefused(t *testing.T) {
	w := newCopyWorld(t)
	for _, args := range []string{"mv @in/b @out/b --stable-for 0", "mv -r @in @out --stable-for 0"} {
		dir, url := ftpInbox(t, func(command, argument string) string {
			if command == "RNFR" && !strings.Contains(argument, "out/") {
				return "550 Permission denied"
			}
			return ""
		})
		writeFiles(t, dir, map[string]string{"in/b": "two"})
		out := w.exits(t, 0, strings.Fields(strings.ReplaceAll(args, "@", url))...)
		if got := filesIn(t, dir); got["out/b"] != "two" || len(got) != 2 || !strings.Contains(out, "copying does not preserve ownership") {
			t.Errorf("%s leaves %q\n%s", args, got, out)
		}
	}
}

func TestRenameWhoseResponseIsLost(t *testing.T) {
	w := newCopyWorld(t)
	for _, c := range []struct{ command, from, to string }{
		{"mv @in/b @b", "in/b", "b"},
		{"mv -r @in @out", "in", "out"},
		{"mv -r @in @out --include b", "in/b", "out/b"},
	} {
		var pending atomic.Pointer[string]
		dir, url := ftpInbox(t, func(command, argument string) string {
			dir := pending.Load()
			if dir == nil || command != "RNTO" || !strings.HasSuffix(argument, c.to) {
				return ""
			}
			pending.Store(nil)
			_ = os.MkdirAll(filepath.Dir(filepath.Join(*dir, c.to)), 0o700)
			_ = os.Rename(filepath.Join(*dir, c.from), filepath.Join(*dir, c.to))
			return "421 Closing"
		})
		writeFiles(t, dir, map[string]string{"in/b": "two"})
		pending.Store(&dir)
		out := w.exits(t, 0, strings.Fields(strings.ReplaceAll(c.command, "@", url))...)
		if pending.Load() != nil || strings.Contains(out, "vanished") || strings.Contains(out, "does not preserve") {
			t.Errorf("%s: response lost: %t; want true, and neither \"vanished\" nor \"does not keep\" in the output:\n%s",
				c.command, pending.Load() == nil, out)
		}
	}
}

func TestMoveOfSymbolicLinks(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "with their folder",
			before:   "a/x=1 a/l->x a/s/ a/s/m->../x b/",
			commands: "mv -r a b",
			after:    "b/x=1 b/l->x b/s/m->../x",
		},
		{
			name:     "skipped on request",
			before:   "a/x=1 a/s/ a/s/l->x",
			commands: "mv -r a b --links skip",
			after:    "a/s/l->x b/x=1 b/s/",
		},
		{
			name:     "by a sync",
			before:   "a/x=1 a/l->x",
			commands: "sync a b --remove-source",
			after:    "a/ b/l->x b/x=1",
		},
		{
			name:     "onto their target",
			before:   "a/ a/x->../b/x b/x=1",
			commands: "mv -r a b --links keep --if-exists overwrite",
			code:     7,
			says:     "source is a symlink to the destination file",
			after:    "a/x->../b/x b/x=1",
		},
		{
			name:     "copied onto their target",
			before:   "a/ a/x->../b/x b/x=1",
			commands: "sync a b --links keep",
			code:     7,
			says:     "source is a symlink to the destination file",
			after:    "a/x->../b/x b/x=1",
		},
		{
			name:     "named",
			before:   "a/x=1 a/l->x",
			commands: "mv a/l b/",
			after:    "a/x=1 b/l=1",
		},
	})
}
