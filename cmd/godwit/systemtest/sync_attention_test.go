//go:build integration || race

package systemtest

import (
	"testing"
)

func TestRunThatLacksWhatWasAskedFor(t *testing.T) {
	const cache = "blobs/1=w a/model->../blobs/1"
	playSituations(t, []situation{
		{name: "dry run", before: "a/ " + cache, after: cache, commands: "sync a s3://one/b --dry-run", code: 7, says: "--links follow-all"},
		{name: "link out of the source", before: "a/x=1 " + cache, commands: "sync a b --links follow", code: 7, says: "could not follow", after: cache + " a/x=1 b/x=1"},
		{name: "excluded link", before: "a/ " + cache, after: cache, commands: "sync a b --links follow --exclude model"},
		{name: "empty source", before: "a/", commands: "sync a b", after: "a/ b/"},
		{name: "files that are too small", before: "a/x=1 " + cache, commands: "sync a b --min-size 5"},
		{name: "kept file", before: "a/x=1 b/x=22 " + cache, commands: "sync a b --if-exists skip --links skip"},
		{name: "idle inbox", before: "a/x=1 " + cache, commands: "sync a b --remove-source --links skip; sync a b --remove-source --links skip", after: cache + " b/x=1"},
		{
			name:     "move of another list",
			before:   "a/x=1 one=x two=y",
			commands: "sync a b --remove-source --files-from one; sync a b --remove-source --files-from two",
			code:     4,
			after:    "a/ b/x=1 one=x two=y",
		},
	})
}
