//go:build integration || race

package systemtest

import (
	"bufio"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
)

// refused returns a situation for each command, which must end with a usage error and change nothing.
func refused(before, says string, commands ...string) (all []situation) {
	for _, command := range commands {
		all = append(all, situation{name: command, before: before, commands: command, code: 2, says: says})
	}
	return all
}

func TestValueThatLooksLikeAFlag(t *testing.T) {
	const before = "a/x=1 b/y=2"
	playSituations(t, slices.Concat(
		refused(before, "use --update", "sync a b --delete=all -u --dry-run", "sync a b --delete=all -un", "mv -r a b -uv"),
		refused(before, "=VALUE", "rm -r --yes a --exclude --dry-run", "sync a b --delete=all --backup-dir -n", "sync a b --delete=all -xn",
			"cp -r a b --exclude --dryrun", "check a b --exclude --content"),
		[]situation{
			{name: "with an equals sign", before: "a/-n=1 a/x=2", commands: "rm -r --yes a --exclude=-n", after: "a/-n=1"},
			{name: "harmless command", before: "a/x=1", commands: "check a a --exclude -old", says: "warning: --exclude requires a value"},
		},
	))
}

func TestFlagWithTypographicDash(t *testing.T) {
	playSituations(t, slices.Concat(
		refused("a/x=1", "use --dry-run", "rm -r a --yes —dry-run", "mv a/x –dry-run", "rm a/x ––dry-run=true"),
		refused("a/x=1", "use -r", "rm a/x –r"),
		[]situation{{name: "files with such names", before: "a=1 —yes=2 —other=3", commands: "rm ./—yes —other", after: "a=1"}},
	))
}

func TestPatternThatTheShellHasExpanded(t *testing.T) {
	const before = "logs/old=1 raw1/f=2 raw2/f=3 a.tmp=4 b.tmp=5"
	playSituations(t, slices.Concat(
		refused(before, "Quote the pattern",
			"rm -r --yes . --exclude raw1 raw2",
			"rm -r --yes --exclude a.tmp b.tmp logs",
			"rm -r --yes logs --include raw1/ raw2/",
			"mv -r logs c --exclude raw1 raw2"),
		refused("logs/old=1 .env=2 .git/HEAD=3 a/keep/f=4 b/keep/f=5", "Quote the pattern",
			"rm -r --yes logs --exclude .env .git",
			"rm -r --yes . --exclude a/keep b/keep"),
		refused(before, "cannot be used with a file", "rm -r --yes logs b.tmp --exclude keep"),
		[]situation{
			{name: "with an equals sign", before: before, commands: "rm -r --yes logs --exclude=raw1 raw2", after: "logs/ raw1/f=2 raw2/ a.tmp=4 b.tmp=5"},
			{name: "unrelated names", before: before, commands: "rm -r --yes --exclude raw1 logs raw2", after: "logs/ raw1/f=2 raw2/ a.tmp=4 b.tmp=5"},
		},
	))
}

func TestPatternThatCannotMatch(t *testing.T) {
	const before = "logs/old=1 logs/keep/a=2 b/keep/c=3 list=logs/keep s3://one/logs/keep/a=4"
	playSituations(t, slices.Concat(
		refused(before, `use "/keep"`,
			"rm -r --yes logs --exclude logs/keep",
			"rm -r --yes ./logs --exclude ./logs/keep",
			"rm -r --yes logs/* --exclude-from list",
			"rm -r --yes b logs --exclude logs/keep",
			"rm -r --yes s3://one/logs --exclude logs/keep",
			"mv -r logs c --exclude logs/keep",
			"sync logs c --remove-source --exclude-from list",
			"sync logs b --delete=all --exclude b/keep",
			"sync create n logs c --delete --exclude logs/keep"),
		refused(before, "includes the folder being removed", "rm -r --yes b logs/keep --exclude keep"),
		refused(before, "backslash", `rm -r --yes logs --exclude keep\*`),
		[]situation{
			{
				name:     "subfolder of that name",
				before:   "s3://one/logs/logs/keep/a=1 s3://one/logs/old=2",
				commands: "rm -r --yes s3://one/logs --exclude logs/keep",
				after:    "s3://one/logs/logs/keep/a=1",
			},
			{name: "destination within the source", before: "a/x=1", commands: "mv -r a/* a/a/b", after: "a/a/b/x=1"},
			{name: "destination like a folder of the source", before: "a/x=1 a/b/y=2", commands: "mv -r a/* a/a/b", after: "a/a/b/b/y=2 a/a/b/x=1"},
		},
	))
}

// The syncs are only created, so nothing would happen to the root folder if they were accepted.
func TestSyncThatWouldEmptyTheRoot(t *testing.T) {
	var commands []string
	for _, root := range []string{"/", "//", "/.", "/tmp/..", "file:///", "link", "link/."} {
		commands = append(commands, "sync create n "+root+" s3://one/ --remove-source", "sync create n s3://one/ "+root+" --delete")
	}
	playSituations(t, refused("link->/", "file system root", commands...))
}

func TestMoveFromALinkToAFolder(t *testing.T) {
	const before = "a/x=1 link->a"
	const moved = "a/ b/x=1 link->a"
	playSituations(t, slices.Concat(
		refused(before, "is a symlink", "mv -r link b", "mv -r link/ b"),
		[]situation{
			{name: "mv with a dot", before: before, commands: "mv -r link/. b", after: moved},
			{name: "mv with a wildcard", before: before, commands: "mv -r link/* b", after: moved},
			{name: "mv with a filter", before: before, commands: "mv -r link/ b --include x", after: moved},
			{name: "sync", before: before, commands: "sync link b --remove-source", after: moved},
			{name: "sync with a dot", before: before, commands: "sync link/. b --remove-source", after: moved},
		},
	))
}

// onFileServers runs a test for each kind of file server, in an empty current folder.
func onFileServers(t *testing.T, kinds []string, test func(t *testing.T, p placetest.Place, godwit func(code int, args ...string) string)) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			w := newCopyWorld(t)
			p := w.destination(t, kind)
			t.Chdir(t.TempDir())
			test(t, p, func(code int, args ...string) string {
				t.Helper()
				if kind == "sftp" {
					args = append(args, "--host-key", p.Flags[1])
				}
				return w.godwit(t, code, args...)
			})
		})
	}
}

func TestMoveFromALinkOnAServer(t *testing.T) {
	onFileServers(t, []string{"sftp", "ftp"}, func(t *testing.T, p placetest.Place, godwit func(int, ...string) string) {
		writeFiles(t, p.Folder, map[string]string{"a/x": "1"})
		if err := os.Symlink("a", filepath.Join(p.Folder, "link")); err != nil {
			t.Fatal(err)
		}
		godwit(2, "mv", "-r", p.URL+"link", "b")
		godwit(2, "mv", "-r", p.URL+"link//", p.URL+"b")
		godwit(0, "sync", p.URL+"link", "c")
		godwit(2, "mv", "-r", p.URL+"link", "b")
		if p.Get("a/x") == nil {
			t.Fatal("the target was emptied")
		}
		godwit(0, "mv", "-r", p.URL+"link/.", "b", "--stable-for=0")
		if p.Get("a/x") != nil || filesIn(t, "b")["x"] != "1" {
			t.Error("the file behind the link was not moved")
		}
	})
}

func TestNameWithTwoReadings(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	onFileServers(t, []string{"sftp", "ftp", "webdav"}, func(t *testing.T, p placetest.Place, godwit func(int, ...string) string) {
		files := map[string]string{
			"x y": "1", "x%20y": "2", "a b/f": "3", "a%20b/f": "4", "c d/x y": "5", "c d/x%20y": "6", "only one": "7", "e/f": "8", "e /f": "9",
		}
		writeFiles(t, p.Folder, files)
		writeFiles(t, ".", map[string]string{"list": p.URL + "x%20y\n", "src/new": ""})
		for _, args := range [][]string{
			{"rm", p.URL + "x%20y"},
			{"rm", p.URL + "x%20*"},
			{"rm", p.URL + "a%20b/*"},
			{"rm", p.URL + "c%20d/x%20y"},
			{"rm", "-r", "--yes", p.URL + "a%20b"},
			{"rm", "-r", "--yes", p.URL, "--files-from", "list"},
			{"mv", p.URL + "x%20y", "moved"},
			{"mv", "-r", p.URL + "a%20b", "moved"},
			{"sync", p.URL + "a%20b/", "moved", "--remove-source"},
			{"sync", "src", p.URL + "a%20b", "--delete=all"},
		} {
			if out := godwit(2, args...); !strings.Contains(out, "is ambiguous") {
				t.Errorf(`godwit %q printed %q, want "is ambiguous" in it`, args, out)
			}
		}
		godwit(2, "mv", "-r", p.URL+"e ", "moved")
		godwit(0, "rm", p.URL+"only%20one", p.URL+"x%2520y", p.URL+"c d/x y")
		for _, name := range []string{"only one", "x%20y", "c d/x y"} {
			delete(files, name)
		}
		if got := filesIn(t, p.Folder); !maps.Equal(got, files) {
			t.Errorf("the server has %q, want %q", got, files)
		}
	})
}

func TestListWithUntidyPaths(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	source := map[string]string{"d/x": "1", "d/y": "2", "z": "3", "z ": "4", `a\b`: "5", "a/b": "6"}
	writeFiles(t, "src", source)
	writeFiles(t, ".", map[string]string{"list": "d/x \r\n.\\d\\y\r\n \r\nz \r\na\\b\r\n", "exact": "z \n"})
	w.godwit(t, 0, "sync", "src", "dst", "--files-from", "list")
	if got, want := filesIn(t, "dst"), map[string]string{"d/x": "1", "d/y": "2", "z ": "4", `a\b`: "5"}; !maps.Equal(got, want) {
		t.Errorf("copied %q, want %q", got, want)
	}
	w.godwit(t, 2, "mv", "-r", "src", "moved", "--files-from", "list")
	w.godwit(t, 0, "rm", "-r", "--yes", "src", "--files-from", "exact")
	w.godwit(t, 2, "rm", "-r", "--yes", "src", "--files-from", "exact")
	delete(source, "z ")
	if got := filesIn(t, "src"); !maps.Equal(got, source) {
		t.Errorf("the source has %q, want %q", got, source)
	}
}

func TestListWhosePathsAllMiss(t *testing.T) {
	const before = "a/x=1 b/ list=y"
	const move = "sync a b --remove-source --files-from list"
	playSituations(t, []situation{
		{name: "sync", before: before, commands: "sync a b --files-from list", code: 4, says: "none of the listed"},
		{name: "sync run", before: before, commands: "sync create n a b; sync run n --files-from list", code: 4},
		{name: "stored list", before: before, commands: "sync create n a b --files-from list; sync run n", code: 4},
		{name: "move", before: before, commands: move, code: 4},
		{name: "move after another run", before: before, commands: "sync a b --include z; " + move, code: 4},
		{name: "repeated move", before: "a/y=1 list=y", commands: move + ";" + move, after: "a/ b/y=1 list=y"},
		{name: "rm", before: before, commands: "rm -r --yes a --files-from list", code: 4, says: "no files listed in --files-from were found"},
		{name: "rm with a limit", before: before, commands: "rm -r --yes a --files-from list --min-size 5", code: 4},
		{name: "rm of a small file", before: "a/y=1 list=y", commands: "rm -r --yes a --files-from list --min-size 5"},
		{name: "quiet get", before: "list=", commands: "get -q -i list", says: "no URLs"},
	})
}

// An upload hook names a file while somebody has paused the sync.
func TestListedPathsWaitForTheEndOfAPause(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Chdir(root)
	server := serveHere(t, root)
	writeFiles(t, ".", map[string]string{"a/x": "1", "a/unlisted": "2", "list": "x"})
	w.godwit(t, 0, "sync", "create", "n", root+"/a", root+"/b", "--cron", "0 0 29 2 *", "--server", server)
	w.godwit(t, 0, "sync", "pause", "n", "--server", server)
	warnings, stderr := io.Pipe()
	code := make(chan int, 1)
	go func() {
		defer stderr.Close()
		code <- run(t.Context(), []string{"sync", "run", "n", "--files-from", "list", "--server", server}, strings.NewReader(""), io.Discard, stderr)
	}()
	if line, _ := bufio.NewReader(warnings).ReadString('\n'); !strings.Contains(line, "queued until you run godwit sync resume n") {
		t.Errorf("the command says %q, want how to end the pause", line)
	}
	w.godwit(t, 0, "sync", "resume", "n", "--server", server)
	rest, _ := io.ReadAll(warnings)
	if got := <-code; got != 0 {
		t.Fatalf("exit code %d, want 0:\n%s", got, rest)
	}
	if got := filesIn(t, "b"); !maps.Equal(got, map[string]string{"x": "1"}) {
		t.Errorf("copied %q, want only x", got)
	}
}

func TestTimeInTheNameOfAFolder(t *testing.T) {
	playSituations(t, refused("a/x=1", "only in --backup-suffix", "sync a b --archive-dir done/{time}", "sync a b --backup-dir old/{time}"))
}

func TestEmptyValueWhereFilesAreRemoved(t *testing.T) {
	const before = "a/x=1"
	playSituations(t, slices.Concat(
		refused(before, "--server must not be empty", "rm -r --yes a --server=", "mv a/x y --server=", "sync a b --delete-excluded --server=",
			"sync create n a b --remove-source; sync run n --server="),
		refused(before, "--webhook must not be empty", "sync a b --remove-source --webhook=", "mv a/x y --webhook="),
		refused(before, "--exec must not be empty", "sync create n a b --remove-source --exec="),
		refused(before, "--max-delete must not be empty", "sync a b --delete --max-delete=", "sync create n a b --delete; sync set n --max-delete="),
		[]situation{{name: "a copy", before: before, commands: "sync create n a b --webhook= --server=; sync run n --server=", after: "a/x=1 b/x=1"}},
	))
}

func TestTimeInADestination(t *testing.T) {
	playSituations(t, slices.Concat(
		refused("a/x=1", "only in --backup-suffix", "sync a days/{time}/", "sync create n a s3://one/{time}", "cp a/x x.{time}", "mv -r a {time}",
			"put a/x s3://one/{time}/", "get s3://one/x {time}/", "get s3://one/x -P {time}"),
		[]situation{{name: "{time} is supported only in --backup-suffix", before: "a/{time}=1", commands: "sync a b", after: "a/{time}=1 b/{time}=1"}},
	))
}

func TestNeedlessBackslash(t *testing.T) {
	const before = "a/x=1 a/.git/y=2 a/z.tmp=3"
	playSituations(t, slices.Concat(
		refused(before, "backslash", `sync a b --delete --exclude \.git$`, `sync a b --delete --exclude .*\.tmp`, `sync a b --delete --exclude a\.git`),
		[]situation{{name: "before a dot", before: before, commands: `sync a b --delete --exclude \.git --exclude *\.tmp`, after: before + " b/x=1"}},
	))
}

func TestAdoptedCopyGetsTheTimeOfItsSource(t *testing.T) {
	onFileServers(t, []string{"sftp", "ftp"}, func(t *testing.T, p placetest.Place, godwit func(int, ...string) string) {
		modified := time.Unix(1e9, 0)
		writeDated(t, "x", "1", modified)
		for _, command := range [][]string{{"sync"}, {"cp", "-r"}} {
			writeFiles(t, p.Folder, map[string]string{command[0] + "/x": "1"})
			out := godwit(0, append(command, ".", p.URL+command[0])...)
			info, err := os.Stat(filepath.Join(p.Folder, command[0], "x"))
			if err != nil {
				t.Fatal(err)
			}
			if !info.ModTime().Equal(modified) || !strings.Contains(out, "1 adopted") {
				t.Errorf("%s: the copy has the time %v, want %v and the outcome adopted\n%s", command[0], info.ModTime(), modified, out)
			}
		}
	})
}

func TestNextReleaseWithTheSameDate(t *testing.T) {
	npm := time.Unix(499162500, 0)
	onFileServers(t, []string{"sftp", "ftp", "webdav"}, func(t *testing.T, p placetest.Place, godwit func(int, ...string) string) {
		writeFiles(t, p.Folder, map[string]string{"live/version": ""})
		for _, version := range []string{"1.2.3", "1.2.4"} {
			writeDated(t, filepath.Join(p.Folder, "live/version"), version, npm)
			out := godwit(0, "sync", p.URL+"live", "copy")
			if got := filesIn(t, "copy")["version"]; got != version {
				t.Errorf("the sync of release %s leaves %q\n%s", version, got, out)
			}
		}
	})
}
