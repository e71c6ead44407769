//go:build integration

package systemtest

import (
	"maps"
	"os"
	"testing"
	"time"
)

func TestDeleteWithoutAnIndex(t *testing.T) {
	const before = "a/x=1 b/x=1 b/old=2"
	const mirror = "sync a b --delete"
	playSituations(t, []situation{
		{name: "first run", before: before, commands: mirror, code: 5, says: "no index shows who wrote 1 file"},
		{name: "bucket", before: "a/x=1 s3://one/old=2", commands: "sync a s3://one --delete", code: 5, after: "a/x=1 s3://one/old=2 s3://one/x=1"},
		{name: "no limit", before: before, commands: mirror + " --max-delete off", code: 5},
		{name: "after a dry run", before: before, commands: mirror + " --dry-run;" + mirror, code: 5},
		{name: "after a partial run", before: before + " list=x", commands: "sync create n a b --delete; sync run n --files-from list; sync run n", code: 5},
		{name: "after a run without --delete", before: before, commands: "sync a b;" + mirror, code: 5},
		{name: "after an exclusion", before: before, commands: mirror + " --exclude old;" + mirror, code: 5},
		{name: "after an inclusion", before: before, commands: mirror + " --include x;" + mirror, code: 5},

		{name: "added before --delete", before: "a/x=1", commands: "sync a b; + b/old=2;" + mirror, after: before},
		{name: "added beside a filter", before: "a/x=1", commands: mirror + " --exclude y; + b/old=2;" + mirror + " --exclude y", after: before},
		{name: "added before a new exclusion", before: "a/x=1", commands: mirror + "; + b/old=2;" + mirror + " --exclude y", after: before},
		{name: "nothing extra", before: "a/x=1 b/x=1", commands: mirror},
		{name: "no --delete", before: before, commands: "sync a b; sync a b"},
		{name: "all", before: before, commands: "sync a b --delete=all", after: "a/x=1 b/x=1"},
		{name: "excluded", before: before, commands: mirror + " --exclude old"},
		{name: "dry run", before: before, commands: mirror + " --dry-run", says: "would require approval"},
		{name: "added later", before: "a/x=1", commands: mirror + "; + b/old=2;" + mirror, after: before},
		{name: "added to an empty mirror", before: "a/ b/", commands: mirror + "; + a/x=1 b/old=2;" + mirror, after: before},
		{name: "next snapshot", before: "a/x=1 c/x=1", commands: mirror + "; + b/old=2; sync c b --delete", after: before + " c/x=1"},
		{name: "backups", before: "a/x=1 b/x=1 b/x.bak=2", commands: mirror + " --backup-suffix .bak"},
	})
}

func TestExtraFilesWaitForADecision(t *testing.T) {
	for name, c := range map[string]struct {
		decision []string
		keepsOld bool
	}{
		"approve": {decision: []string{"sync", "approve", "n"}},
		"ack":     {decision: []string{"sync", "ack", "n"}, keepsOld: true},
		"exclude": {decision: []string{"sync", "set", "n", "--exclude", "old"}, keepsOld: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(t.TempDir())
			writeFiles(t, ".", map[string]string{"a/x": "1", "c/x": "1", "b/old": "2", "list": "x"})
			w.godwit(t, 0, "sync", "create", "n", "a", "b", "--delete")
			w.godwit(t, 5, "sync", "run", "n")
			writeFiles(t, "b", map[string]string{"later": "3"})
			w.godwit(t, 0, "sync", "run", "n", "--files-from", "list")
			w.godwit(t, 5, "sync", "run", "n")
			w.godwit(t, 0, "sync", "create", "n", "c", "b", "--delete", "--replace")
			w.godwit(t, 5, "sync", "run", "n")
			w.godwit(t, 0, c.decision...)
			w.godwit(t, 0, "sync", "run", "n")
			w.godwit(t, 0, "sync", "run", "n")
			want := map[string]string{"x": "1", "later": "3"}
			if c.keepsOld {
				want["old"] = "2"
			}
			if got := filesIn(t, "b"); !maps.Equal(got, want) {
				t.Errorf("the destination has %q, want %q", got, want)
			}
		})
	}
}

func TestNamedFileIsMissing(t *testing.T) {
	const md5Of1 = "c4ca4238a0b923820dcc509a6f75849b  "
	type run struct {
		code    int
		options []string
		// files are written before the run.
		files map[string]string
	}
	list := []string{"--files-from", "list"}
	sums := []string{"--checksum-file", "sums"}
	with := func(options []string, more ...string) []string { return append(more, options...) }
	move := with(list, "--remove-source")
	verifiedMove := with(sums, "--remove-source")
	arrives := map[string]string{"a/y": "1"}
	for name, runs := range map[string][]run{
		"list":                 {{7, list, nil}, {7, list, nil}, {0, list, arrives}},
		"checksums":            {{7, sums, nil}, {7, sums, nil}, {0, sums, arrives}},
		"list and delete":      {{7, with(list, "--delete"), nil}},
		"checksums and delete": {{7, with(sums, "--delete"), nil}},
		"move":                 {{7, move, nil}, {7, move, nil}, {0, move, arrives}, {0, move, nil}},
		"verified move":        {{7, verifiedMove, nil}, {7, verifiedMove, nil}, {0, verifiedMove, arrives}, {0, verifiedMove, nil}},
		"move of another list": {{0, move, arrives}, {7, move, map[string]string{"a/v": "1", "list": "v\nw\n"}}},

		"move of a longer list": {{0, move, arrives}, {0, move, map[string]string{"a/z": "1", "list": "x\ny\nz\n"}}},
		"optional files":        {{0, []string{"--include-from", "list"}, nil}},
		"not included":          {{0, with(sums, "--include", "x"), nil}},
		"excluded":              {{0, with(sums, "--exclude", "y"), nil}},
		"too small":             {{0, with(sums, "--min-size", "5"), map[string]string{"a/y": "1", "a/large": "12345"}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(t.TempDir())
			writeFiles(t, ".", map[string]string{"a/x": "1", "list": "x\ny\n", "sums": md5Of1 + "x\n" + md5Of1 + "y\n"})
			for _, r := range runs {
				writeFiles(t, ".", r.files)
				w.godwit(t, r.code, append([]string{"sync", "a", "b"}, r.options...)...)
			}
		})
	}
}

func TestListOfChangesIsRepeated(t *testing.T) {
	const changes = "sync a b --delete --files-from list"
	playSituations(t, []situation{{
		name:     "deletion",
		before:   "a/x=1 a/y=2 list=y",
		commands: "sync a b --delete; rm a/y;" + changes + " --max-delete off;" + changes + ";" + changes,
		after:    "a/x=1 b/x=1 list=y",
	}})
}

func TestEqualSizesAndTimes(t *testing.T) {
	for name, c := range map[string]struct {
		command []string
		// code is the exit code if the files differ.
		code int
	}{
		"check":               {[]string{"check"}, 7},
		"cp":                  {[]string{"cp", "-r"}, 7},
		"check with versions": {[]string{"check", "--compare", "version"}, 0},
		"cp with versions":    {[]string{"cp", "-r", "--compare", "version"}, 0},
		"sync":                {[]string{"sync"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(t.TempDir())
			for folder, content := range map[string]string{"a": "1", "equal": "1", "other": "2"} {
				if err := os.Mkdir(folder, 0o755); err != nil {
					t.Fatal(err)
				}
				writeDated(t, folder+"/x", content, time.Unix(1e9, 0))
			}
			w.godwit(t, 0, append(c.command, "a", "equal")...)
			w.godwit(t, c.code, append(c.command, "a", "other")...)
		})
	}
}
