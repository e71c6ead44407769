//go:build integration || race

package systemtest

import (
	"strings"
	"testing"
)

func TestRunThatLacksWhatWasAskedFor(t *testing.T) {
	const cache = "blobs/1=w a/model->../blobs/1"
	playSituations(t, []situation{
		{name: "only links", before: "a/ " + cache, after: cache, commands: "sync a b", code: 7, says: "nothing copied"},
		{name: "copy of only links", before: "a/ " + cache, after: cache, commands: "cp -r a b", code: 7, says: "nothing copied"},
		{name: "dry run", before: "a/ " + cache, after: cache, commands: "sync a b --dry-run", code: 7, says: "nothing copied"},
		{name: "link out of the source", before: "a/x=1 " + cache, commands: "sync a b --links follow", code: 7, says: "could not follow", after: cache + " a/x=1 b/x=1"},
		{name: "excluded link", before: "a/ " + cache, after: cache, commands: "sync a b --links follow --exclude model"},
		{name: "empty source", before: "a/", commands: "sync a b"},
		{name: "files that are too small", before: "a/x=1 " + cache, commands: "sync a b --min-size 5"},
		{name: "kept file", before: "a/x=1 b/x=22 " + cache, commands: "sync a b --if-exists skip"},
		{name: "idle inbox", before: "a/x=1 " + cache, commands: "sync a b --remove-source; sync a b --remove-source", after: cache + " b/x=1"},
		{
			name:     "move of another list",
			before:   "a/x=1 one=x two=y",
			commands: "sync a b --remove-source --files-from one; sync a b --remove-source --files-from two",
			code:     4,
			after:    "a/ b/x=1 one=x two=y",
		},
	})
}

func TestFirstRunFromAnEmptyFolder(t *testing.T) {
	for _, c := range []struct {
		before, commands string
		warns            bool
	}{
		{"a/", "sync a s3://one/monday", true},
		{"a/", "sync a b --exclude *.tmp", true},
		{"a/", "sync a b --dry-run", true},
		{"a/", "sync a b --dry-run; sync a b", true},
		{"a/disk/", "sync a b", true},
		{"a/", "cp -r a b", true},

		{"a/", "sync a b; sync a b", false},
		{"a/", "sync a b --remove-source", false},
		{"a/", "sync a b --outbox", false},
		{"a/", "mv -r a s3://one/b", false},
		{"a/x=", "sync a b", false},
		{"a/x.tmp=1", "sync a b --exclude *.tmp", false},
		{"a/cache/x=1", "sync a b --exclude cache/", false},
		{"a/x=1", "sync a b --max-age 1d", false},
		{"a/x=1", "sync a b --min-size 5", false},
		{"a/disk/", "sync a b --empty-dirs", false},
	} {
		t.Run(c.before+" "+c.commands, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(t.TempDir())
			w.addState(t, strings.Fields(c.before))
			var output string
			for command := range strings.SplitSeq(c.commands, ";") {
				output = w.godwit(t, 0, strings.Fields(command)...)
			}
			if strings.Contains(output, "source folder has no files") != c.warns {
				t.Errorf("want a warning: %t\n%s", c.warns, output)
			}
		})
	}
}
