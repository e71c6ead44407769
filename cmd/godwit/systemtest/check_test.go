//go:build integration || race

package systemtest

import (
	"os"
	"testing"
	"time"
)

func TestCheckSaysWhyNothingWasCompared(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "no file is selected",
			before:   "a/x=1 b/x=2",
			commands: "check a b --include y",
			code:     4,
			says:     "nothing to compare",
		},
		{
			name:     "two empty folders",
			before:   "a/ b/",
			commands: "check a b",
		},
		{
			name:     "empty source and no destination",
			before:   "a/",
			commands: "check a nowhere",
			code:     4,
			says:     "/nowhere: ",
		},
		{
			name:     "wildcard",
			before:   "a/x=1 b/x=1",
			commands: "check a/* b",
			code:     4,
			says:     "does not support wildcards",
		},
		{
			name:     "no source",
			before:   "b/x=1",
			commands: "check nowhere/ b",
			code:     4,
			says:     "/nowhere/: ",
		},
		{
			name:     "folder and file",
			before:   "a/x=1 b=1",
			commands: "check a b",
			code:     7,
			says:     "the source is a folder, but the destination is a file",
		},
		{
			name:     "no source bucket",
			before:   "a/x=1",
			commands: "check s3://missing/p a",
			code:     4,
			says:     "source: s3://missing/p",
		},
		{
			name:     "no destination bucket",
			before:   "a/x=1",
			commands: "check a s3://missing/p/",
			code:     7,
			says:     "destination: s3://missing/p/",
		},
	})
}

func TestRecentTimeDoesNotMakeFilesEqual(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	w.addState(t, []string{"a/x=1", "b/x=2"})
	now := time.Now()
	for _, path := range []string{"a/x", "b/x"} {
		if err := os.Chtimes(path, now, now); err != nil {
			t.Fatal(err)
		}
	}
	wantInOutput(t, w.exits(t, 7, "check", "a", "b"), "1 different")
	wantInOutput(t, w.exits(t, 7, "cp", "-r", "a", "b"), "1 failed")
	wantInOutput(t, w.exits(t, 0, "sync", "a", "b", "--dry-run"), "1 changed")
	wantInOutput(t, w.exits(t, 0, "sync", "a", "b"), "1 changed")
}

func TestCheckOneWay(t *testing.T) {
	const check = "check --one-way a b"
	playSituations(t, []situation{
		{name: "extra files", before: "a/x=1 b/x=1 b/old/y=2", commands: check, says: "1 file is equal"},
		{name: "other differences", before: "a/x=1 a/z=3 b/x=11 b/y=2", commands: check, code: 7, says: "1 missing, 1 different"},
		{name: "only extra files are selected", before: "a/x=1 b/y=2", commands: check + " --include y", code: 4},
	})
}
