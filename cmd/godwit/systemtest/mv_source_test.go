//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
)

func TestMoveRemovesOnlyProvenSources(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	destinations := placetest.Destinations(t, t.TempDir(), w.s3)
	for i, from := range placetest.Sources(t, t.TempDir()) {
		for j, to := range destinations {
			web := from.Kind == "http" || to.Kind == "http"
			if !web && j != (i+1)%5 && speedtest.Current() < speedtest.TierLong {
				continue
			}
			t.Run(from.Kind+" to "+to.Kind, func(t *testing.T) {
				name := from.Kind + "-" + to.Kind
				move := func(text string, code int, arrived string, stays bool, flags ...string) {
					t.Helper()
					from.Put(name, []byte(text))
					w.exits(t, code, slices.Concat([]string{"mv", from.URL + name, to.URL, "--retries=0", "--stable-for=0"}, from.Flags, to.Flags, flags)...)
					if got := string(to.Get(name)); got != arrived {
						t.Errorf("the destination has %q, want %q", got, arrived)
					}
					if got := from.Get(name); (got != nil) != stays {
						t.Errorf("the source has %q", got)
					}
				}
				if web {
					move("one", 2, "", true)
					return
				}
				move("one", 0, "one", false)
				move("one", 0, "one", false)
				move("two", 5, "one", true)
				move("one", 0, "one", true, "--if-exists=skip")
				move("two", 0, "two", false, "--if-exists=overwrite")
				move("six", 0, "six", false, "--if-exists=overwrite")
				if left := append(placetest.Leftovers(from.Folder), placetest.Leftovers(to.Folder)...); len(left) > 0 {
					t.Errorf("left behind: %s", left)
				}
			})
		}
	}
}

func TestMoveOntoAnotherNameOfTheSource(t *testing.T) {
	w := newCopyWorld(t)
	for _, to := range placetest.Destinations(t, t.TempDir(), w.s3) {
		if to.Folder == "" {
			continue
		}
		to.Put("a", []byte("one"))
		if err := os.Symlink(".", filepath.Join(to.Folder, "here")); err != nil {
			t.Fatal(err)
		}
		for _, policy := range []string{"fail", "overwrite"} {
			out := w.exits(t, 2, append([]string{"mv", to.Folder + "/a", to.URL + "here/a", "--if-exists", policy}, to.Flags...)...)
			if string(to.Get("a")) != "one" || !strings.Contains(out, "same file") {
				t.Errorf("%s, %s: the file has %q\n%s", to.Kind, policy, to.Get("a"), out)
			}
		}
	}
}

func TestMoveAfterRefusedRemoval(t *testing.T) {
	w := newCopyWorld(t)
	dir := t.TempDir()
	server := ftptest.New(t, dir)
	var refused atomic.Value
	server.Refuse = func(command, argument string) string {
		if command == refused.Load() && strings.HasPrefix(argument, "source") {
			return "550 Permission denied"
		}
		return ""
	}
	other := ftptest.New(t, dir) // within one server, the file would be renamed
	login := "ftp://" + ftptest.User + ":" + ftptest.Password + "@"
	args := []string{"mv", login + server.Addr + "/source", login + other.Addr + "/copy", "--if-exists=overwrite", "--stable-for=0"}
	for _, losesCopy := range []bool{false, true} {
		if err := os.WriteFile(dir+"/source", []byte("one"), 0o600); err != nil {
			t.Fatal(err)
		}
		refused.Store("DELE")
		out := w.exits(t, 1, args...)
		if _, err := os.Stat(dir + "/source"); err != nil || !strings.Contains(out, "source.not_removed") {
			t.Fatalf("after a refused DELE, Stat of the source: %v; want the source kept and source.not_removed in the output:\n%s", err, out)
		}
		if losesCopy {
			_ = os.Remove(dir + "/copy")
		}
		before := other.Stored.Load()
		refused.Store("RNFR")
		w.exits(t, 0, args...)
		left, _ := os.ReadDir(dir)
		if again := other.Stored.Load() > before; again != losesCopy || len(left) != 1 || left[0].Name() != "copy" {
			t.Errorf("copied again: %v, want %v; the folder has %v", again, losesCopy, left)
		}
	}
}

// ftpInbox serves a new folder that has the file a.csv. The server asks refuse before each command.
func ftpInbox(t *testing.T, refuse func(command, argument string) string) (dir, url string) {
	dir = t.TempDir()
	writeFiles(t, dir, map[string]string{"a.csv": "one"})
	server := ftptest.New(t, dir)
	server.Refuse = refuse
	return dir, "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + server.Addr + "/"
}

func TestMoveKeepsTheLastCopy(t *testing.T) {
	w := newCopyWorld(t)
	for flag, code := range map[string]int{"--recursive=false": 1, "--recursive": 7} {
		to := t.TempDir()
		dir, url := ftpInbox(t, func(command, _ string) string {
			if command == "RNTO" {
				faulttest.Hit(t)
				_ = os.Remove(to + "/a.csv")
			}
			return ""
		})
		out := w.exits(t, code, "mv", flag, url+"*.csv", to, "--stable-for=0")
		if left := filesIn(t, dir); left["a.csv"] != "one" || !strings.Contains(out, "source not removed") {
			t.Errorf("%s leaves %q\n%s", flag, left, out)
		}
	}
}

func TestMoveThatWasInterruptedWithItsSourceAside(t *testing.T) {
	w := newCopyWorld(t)
	var busy atomic.Bool
	dir, url := ftpInbox(t, func(command, argument string) string {
		if command == "RETR" && strings.HasSuffix(argument, ".moving") && busy.Load() {
			return "421 Closing"
		}
		return ""
	})
	to := t.TempDir()
	move := func(code int, pattern string) {
		t.Helper()
		w.exits(t, code, "mv", url+pattern, to, "--stable-for=0", "--retries=0", "--if-exists=overwrite")
	}
	interrupt := func() {
		writeFiles(t, dir, map[string]string{"a.csv": "one"})
		busy.Store(true)
		move(1, "a.csv")
		busy.Store(false)
	}
	expect := func(text string) {
		t.Helper()
		if got := filesIn(t, to); len(got) != 1 || got["a.csv"] != text || len(filesIn(t, dir)) > 0 {
			t.Fatalf("moved %q, and left %q", got, filesIn(t, dir))
		}
	}
	for _, pattern := range []string{"*.csv", "*"} {
		interrupt()
		move(0, pattern)
		expect("one")
	}
	interrupt()
	writeFiles(t, dir, map[string]string{"a.csv": "the next"})
	move(0, "a.csv")
	expect("the next")

	// The finished move is not taken for a copy of a later file.
	writeFiles(t, dir, map[string]string{"a.csv": "a later one"})
	w.cp(t, 5, url+"a.csv", to)
}

func TestMoveToProtectedArchive(t *testing.T) {
	dir, url := ftpInbox(t, func(command, argument string) string {
		if (command == "RNTO" || command == "STOR") && strings.Contains(argument, "old/") {
			return "550 Permission denied"
		}
		return ""
	})
	out := newCopyWorld(t).exits(t, 7, "mv", "-r", url, t.TempDir(), "--archive-dir", url+"old", "--stable-for=0")
	if filesIn(t, dir)["a.csv"] != "one" || !strings.Contains(out, "/old/: ") || !strings.Contains(out, "change --archive-dir") {
		t.Errorf("the source has %q\n%s", filesIn(t, dir), out)
	}
}

func TestOppositeMoves(t *testing.T) {
	for _, other := range []string{"s3://two/x", filepath.Join(t.TempDir(), "x")} {
		w := newCopyWorld(t)
		placetest.PutObject(t, w.s3, "one/x", []byte("one"))
		w.exits(t, 0, "cp", "s3://one/x", other)
		elsewhere := &copyWorld{data: t.TempDir()}
		w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
			if call.Op == "DeleteObject" && call.Name == "one/x" {
				faulttest.Hit(t)
				elsewhere.exits(t, 1, "mv", other, "s3://one/x")
			}
			return s3test.Fault{}
		})
		w.exits(t, 0, "mv", "s3://one/x", other)
		w.exits(t, 0, "mv", other, t.TempDir())
		if left := w.s3.Objects(); len(left) > 0 {
			t.Errorf("left behind: %q", left)
		}
	}
}

func TestMoveFromReadOnlyRemote(t *testing.T) {
	w := newCopyWorld(t)
	dir := t.TempDir()
	placetest.PutObject(t, w.s3, "results/a", []byte("one"))
	w.exits(t, 0, "remote", "create", "kept", "s3://results/", "--read-only", "--endpoint", w.s3.Endpoint)
	out := w.exits(t, 3, "mv", "kept:a", dir+"/a")
	if copies, _ := os.ReadDir(dir); len(copies) > 0 || !strings.Contains(out, "read-only") {
		t.Errorf("copied %v\n%s", copies, out)
	}
}

func TestMoveOfHardLinks(t *testing.T) {
	w := newCopyWorld(t)
	dir := t.TempDir()
	to := t.TempDir()
	writeFiles(t, dir, map[string]string{"a": strings.Repeat("x", 100_000)})
	for _, name := range "bcdefghijklmnopqrstuvwxyz" {
		if err := os.Link(dir+"/a", dir+"/"+string(name)); err != nil {
			t.Fatal(err)
		}
	}
	alias := t.TempDir() + "/alias"
	if err := os.Symlink(dir, alias); err != nil {
		t.Fatal(err)
	}
	w.exits(t, 2, "mv", dir+"/a", alias+"/a")
	w.exits(t, 0, "mv", dir+"/a", dir+"/b")
	w.exits(t, 0, "mv", "-r", dir, to)
	if n := len(filesIn(t, to)); n != 25 {
		t.Errorf("%d files have arrived", n)
	}
	w.exits(t, 0, "mv", "-r", to, "s3://results/")
	if n := len(w.s3.Objects()); n != 25 {
		t.Errorf("%d files have arrived in the bucket", n)
	}
}

func TestMoveAdviceAfterLateChange(t *testing.T) {
	w := newCopyWorld(t)
	for flag, code := range map[string]int{"--recursive=false": 1, "--recursive": 7} {
		var changing atomic.Pointer[string]
		dir, url := ftpInbox(t, func(command, _ string) string {
			if dir := changing.Load(); dir != nil && command == "RNFR" {
				faulttest.Hit(t)
				changing.Store(nil)
				writeFiles(t, *dir, map[string]string{"a.csv": "another"})
			}
			return ""
		})
		changing.Store(&dir)
		to := t.TempDir()
		out := w.exits(t, code, "mv", flag, url+"*.csv", to, "--stable-for=0")
		w.exits(t, 0, "mv", flag, url+"*.csv", to, "--stable-for=0", "--if-exists=overwrite")
		if got := filesIn(t, to); got["a.csv"] != "another" || !strings.Contains(out, "--if-exists overwrite") {
			t.Errorf("%s moves %q\n%s", flag, got, out)
		}
	}
}

func TestMoveOfListedURLs(t *testing.T) {
	w := newCopyWorld(t)
	_, url := ftpInbox(t, nil)
	lists := t.TempDir()
	to := t.TempDir()
	writeFiles(t, lists, map[string]string{"inside": url + "a.csv", "outside": "ftp://127.0.0.1:1/a.csv"})
	w.exits(t, 0, "sync", "create", "in", url, to, "--remove-source", "--stable-for=0")
	w.exits(t, 2, "sync", "run", "in", "--files-from", lists+"/outside")
	w.exits(t, 0, "sync", "run", "in", "--files-from", lists+"/inside")
	if got := filesIn(t, to); got["a.csv"] != "one" {
		t.Errorf("moved %q", got)
	}
}

func TestMoveToArchiveWithoutRenames(t *testing.T) {
	_, url := ftpInbox(t, func(command, _ string) string {
		if command == "RNTO" {
			return "550 Permission denied"
		}
		return ""
	})
	out := newCopyWorld(t).exits(t, 7, "mv", "-r", url, t.TempDir(), "--archive-dir", url+"old", "--stable-for=0")
	if !strings.Contains(out, "cannot archive: server does not allow renaming") {
		t.Errorf(`mv --archive-dir without renames printed %q, want "cannot archive: server does not allow renaming" in it`, out)
	}
}

func TestMoveOnServerThatRefusesNames(t *testing.T) {
	refuse := func(part string) (dir, url string) {
		dir, url = ftpInbox(t, func(command, argument string) string {
			if command == "STOR" && strings.Contains(argument, part) {
				return "550 Forbidden filename"
			}
			return ""
		})
		writeFiles(t, dir, map[string]string{"in/b.csv": "two"})
		return dir, url
	}
	w := newCopyWorld(t)
	dir, url := refuse("/.")
	w.exits(t, 0, "sync", url+"in", t.TempDir(), "--archive-dir", url+"old", "--stable-for=0")
	if got := filesIn(t, dir); got["old/b.csv"] != "two" || len(got) != 2 {
		t.Errorf("the server has %q", got)
	}
	if out := w.exits(t, 1, "mv", dir+"/a.csv", url+"old/"); !strings.Contains(out, "cp --inplace") {
		t.Errorf(`mv to a server that refuses hidden names printed %q, want the advice "cp --inplace"`, out)
	}

	_, url = refuse("godwit")
	if out := w.exits(t, 1, "sync", url+"in", t.TempDir(), "--archive-dir", url+"old", "--stable-for=0"); !strings.Contains(out, "--archive-dir inside") {
		t.Errorf(`sync on a server that refuses names with godwit printed %q, want "--archive-dir inside" in it`, out)
	}
	w.exits(t, 0, "sync", url+"in", t.TempDir(), "--archive-dir", url+"in/old", "--stable-for=0")
}

func TestMoveExplainsSuffixWithoutTime(t *testing.T) {
	for suffix, code := range map[string]int{".bak": 7, ".{time}": 0} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{"from/a": "newer", "to/a": "old"})
		out := newCopyWorld(t).exits(t, code, "mv", "-r", dir+"/from", dir+"/to", "--backup-suffix", suffix)
		if strings.Contains(out, "add {time}") != (code != 0) {
			t.Errorf(`mv --backup-suffix %s printed %q, want "add {time}" in it: %t`, suffix, out, code != 0)
		}
	}
}
