//go:build integration || race

package systemtest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
	"godwit/transfer/place"
)

func TestCopySources(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	playSituations(t, []situation{
		{
			name:     "several files",
			before:   "a=1 s3://one/b=2",
			commands: "cp a s3://one/b ./a d/",
			after:    "a=1 s3://one/b=2 d/a=1 d/b=2",
		},
		{
			name:     "one is missing",
			before:   "a=1",
			commands: "cp none a d/",
			code:     7,
			after:    "a=1 d/a=1",
		},
		{
			name:     "forgotten destination",
			before:   "a=1 b=2 c=3",
			commands: "cp a b c --if-exists overwrite",
			code:     2,
			says:     "must be a folder",
		},
		{
			name:     "one name twice",
			before:   "a/x=1 b/x=2 c=3",
			commands: "cp c a/x b/* d/",
			code:     2,
			says:     "same destination x",
		},
		{
			name:     "one name in two folders",
			before:   "a/s/x=1 a/y=3 b/s/x=2",
			commands: "cp -r a/ b/ d",
			code:     2,
			says:     "same destination s/x",
		},
		{
			name:     "folders are merged on request",
			before:   "a/x=1 a/y=3 b/x=2 b/z=4",
			commands: "cp -r a/ b/ d --exclude x",
			after:    "a/x=1 a/y=3 b/x=2 b/z=4 d/y=3 d/z=4",
		},
		{
			name:     "folders from the shell",
			before:   "a/x=1 b/y=2",
			commands: "cp -r a b d/",
			code:     2,
			says:     "name would be lost",
		},
		{
			name:     "file and folder",
			before:   "a/x=1 s3://one/y=2",
			commands: "cp -r a/ s3://one/y d/",
			after:    "a/x=1 s3://one/y=2 d/x=1 d/y=2",
		},
		{
			name:     "wildcard into a subfolder",
			before:   "a.csv=1 b.txt=2 s/c.csv=3 d/",
			commands: "cp *.csv */c.cs? d",
			after:    "a.csv=1 b.txt=2 s/c.csv=3 d/a.csv=1 d/s/c.csv=3",
		},
		{
			name:     "names like wildcards",
			before:   "a[1]=1 a1=2 s3://one/b*=3 s3://one/bb=4",
			commands: "cp a[1] s3://one/b* d/",
			after:    "a[1]=1 a1=2 s3://one/b*=3 s3://one/bb=4 d/a[1]=1 d/b*=3",
		},
		{
			name:     "no match",
			before:   "a=1",
			commands: "cp *.csv d/",
			code:     4,
			says:     "no files match",
		},
		{
			name:     "To keep folder names, use a quoted wildcard",
			before:   "a/s/x=1 a/s/y=2 a/t/z=3",
			commands: "cp -r a/s* d --exclude y",
			after:    "a/s/x=1 a/s/y=2 a/t/z=3 d/s/x=1",
		},
		{
			name:     "wildcard around its destination",
			before:   "a/s/x=1 b/s/x=2 c=3 d/old=4",
			commands: "cp -r * d",
			after:    "a/s/x=1 b/s/x=2 c=3 d/old=4 d/a/s/x=1 d/b/s/x=2 d/c=3",
		},
		{
			name:     "deep wildcard around its destination",
			before:   "a/x.csv=1 a/y=2 a/s/z=3",
			commands: "cp -r **.csv d/; cp -r */*.csv e/; cp -r a/*/ a/f",
			after:    "a/x.csv=1 a/y=2 a/s/z=3 d/a/x.csv=1 e/a/x.csv=1 a/f/s/z=3",
		},
		{
			name:     "folder without -r",
			before:   "a/x=1",
			commands: "cp a d/",
			code:     2,
			says:     "use -r",
		},
		{
			name:     "selection without -r",
			before:   "a=1",
			commands: "cp a d/ --exclude a",
			code:     2,
			says:     "requires -r",
		},
		{
			name:     "different file is kept",
			before:   "a/x=1 a/y=2 d/x=old",
			commands: "cp -r a d",
			code:     7,
			after:    "a/x=1 a/y=2 d/x=old d/y=2",
		},
		{
			name:     "prefix twice",
			before:   "s3://one/p/x=1 s3://one/pp=2",
			commands: "cp -r s3://one/p d; cp -r s3://one/p/ d/",
			says:     "1 adopted",
			after:    "s3://one/p/x=1 s3://one/pp=2 d/x=1",
		},
		{
			name:     "dry runs",
			before:   "a/x=1",
			commands: "put a s3://one/ --dry-run; cp a/* d/ --dry-run; cp -r a d --dry-run",
			says:     "1 new",
		},
		{
			name:     "selection for get",
			before:   "s3://one/x=1 s3://one/y=2",
			commands: "get -r s3://one/ d --include y",
			after:    "s3://one/x=1 s3://one/y=2 d/y=2",
		},
	})
}

func TestWildcardsAndFoldersOnEveryPlace(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	for _, at := range placetest.Destinations(t, speedtest.MemoryDir(t), w.s3) {
		if !place.SchemeOf(at.URL).Removes && at.Kind != "file" {
			continue
		}
		t.Run(at.Kind, func(t *testing.T) {
			t.Chdir(speedtest.MemoryDir(t))
			writeFiles(t, "a", map[string]string{"x 100%.csv": "1", "y.csv": "2", "s/z.txt": "3"})
			flags := strings.Fields(strings.ReplaceAll(strings.Join(at.Flags, " "), "--dest-", "--"))
			w.cp(t, 0, slices.Concat([]string{"a/*.csv", "a/*/*.txt", at.URL + "in/"}, flags)...)
			w.cp(t, 0, slices.Concat([]string{at.URL + "in/x*", "b/"}, flags)...)
			w.cp(t, 0, slices.Concat([]string{"-r", at.URL + "in/y.csv", "b/"}, flags)...)
			w.cp(t, 0, slices.Concat([]string{"-r", at.URL + "in/s", "b/s"}, flags)...)
			if got := filesIn(t, "b"); !maps.Equal(got, filesIn(t, "a")) {
				t.Errorf("these files have come back: %q", got)
			}
		})
	}
}

func TestCopyOfAFolderLeavesSyncsAsTheyWere(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	t.Chdir(speedtest.MemoryDir(t))
	writeFiles(t, "a", map[string]string{"x": "1", "slow": strings.Repeat("2", 300_000)})
	w.godwit(t, 0, "sync", "a", "b", "--exclude=slow", "--delete")
	before := w.godwit(t, 0, "sync", "ls", "-o=json")
	w.cp(t, 4, "-r", "none", "b")
	w.cp(t, 10, "-r", "a", "b", "--limit-rate=1K", "--timeout=300ms")
	w.cp(t, 0, "-r", "a", "b")
	if !maps.Equal(filesIn(t, "b"), filesIn(t, "a")) {
		t.Error("the folders differ")
	}
	if after := w.godwit(t, 0, "sync", "ls", "-o=json"); after != before {
		t.Errorf("the syncs were\n%s\nand are\n%s", before, after)
	}
}
