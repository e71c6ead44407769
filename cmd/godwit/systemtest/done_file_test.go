//go:build integration || race

package systemtest

import (
	"testing"

	"godwit/internal/speedtest"
)

func TestDoneFiles(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const move = "sync a b --remove-source --done-file "
	playSituations(t, []situation{
		{
			name:     "only pairs move",
			before:   "a/x=1 a/x.done= a/y=2 a/z.done=",
			commands: move + "{name}.done",
			says:     "deferred 2 files",
			after:    "b/x=1 b/x.done= a/y=2 a/z.done=",
		},
		{
			name:     "the other half follows",
			before:   "a/y=2 a/z.done=",
			commands: move + "{name}.done; + a/y.done= a/z=3;" + move + "{name}.done",
			after:    "a/ b/y=2 b/y.done= b/z=3 b/z.done=",
		},
		{
			name:     "dry run",
			before:   "a/x=1 a/x.done= a/y=2 a/z.done=",
			commands: move + "{name}.done --dry-run",
			says:     "2 new",
		},
		{
			name:     "a marker follows the selection of its files",
			before:   "a/x.csv=1 a/x.ok= a/y.xml=2 a/y.ok=",
			commands: move + "{stem}.ok --include *.csv --min-size 1",
			after:    "b/x.csv=1 b/x.ok= a/y.xml=2 a/y.ok=",
		},
		{
			name:     "an excluded marker stays",
			before:   "a/x=1 a/x.ok=",
			commands: move + "{stem}.ok --exclude *.ok",
			after:    "b/x=1 a/x.ok=",
		},
		{
			name:     "a failure holds back its own marker",
			before:   "a/x.csv=1 a/x.xml=2 a/x.ok= a/y=3 a/y.ok= b/x.xml=other",
			commands: move + "{stem}.ok",
			code:     7,
			says:     "until all their files have arrived",
			after:    "b/x.csv=1 a/x.xml=2 a/x.ok= b/y=3 b/y.ok= b/x.xml=other",
		},
		{
			name:     "a file stays if its marker cannot follow",
			before:   "a/x=1 a/x.ok=new b/x.ok=old a/y=2 a/y.ok=same b/y.ok=same",
			commands: move + "{name}.ok",
			code:     7,
			says:     `a different marker file "x.ok"`,
			after:    "a/x=1 a/x.ok=new b/x.ok=old b/y=2 b/y.ok=same",
		},
		{
			name:     "a marker that may replace another",
			before:   "a/x=1 a/x.ok=new b/x.ok=older",
			commands: move + "{name}.ok --if-exists overwrite",
			after:    "a/ b/x=1 b/x.ok=new",
		},
		{
			name:     "the warning explains the stem",
			before:   "a/t.tar.gz=1 a/t.ok= b/",
			commands: move + "{stem}.ok",
			says:     "(a.tar.ok for a.tar.gz)",
		},
		{
			name:     "a skipped file keeps its marker",
			before:   "a/x=1 a/x.ok= b/x=other",
			commands: move + "{stem}.ok --if-exists skip",
		},
		{
			name:     "a young file keeps its marker",
			before:   "s3://one/in/x=1 s3://one/in/x.ok= b/",
			commands: "sync s3://one/in/ b --remove-source --done-file {stem}.ok --min-age 20000d",
		},
		{
			name:     "folders of a bucket",
			before:   "s3://one/in/d/_SUCCESS= s3://one/in/d/p/x=1 s3://one/in/d2/y=2",
			commands: "mv -r s3://one/in/ b --done-file _SUCCESS",
			after:    "b/d/_SUCCESS= b/d/p/x=1 b/d2/ s3://one/in/d2/y=2",
		},
		{
			name:     "mv renames no incomplete folder",
			before:   "a/d/READY= a/d/x=1 a/e/y=2",
			commands: "mv -r a b --done-file READY --empty-dirs=false",
			after:    "b/d/READY= b/d/x=1 a/e/y=2",
		},
		{
			name:     "a mirror keeps the copy of a file without a marker",
			before:   "a/x=1 a/x.ok= a/y=new b/y=older b/z=3",
			commands: "sync a b --done-file {name}.ok --delete=all; sync a b --done-file {name}.ok --delete=all",
			after:    "a/x=1 a/x.ok= a/y=new b/y=older b/x=1 b/x.ok=",
		},
		{
			name:     "a list names a marker or a file",
			before:   "a/x=1 a/x.ok= a/y=2 a/y.ok= a/z=3 a/z.ok= l=x.ok m=y",
			commands: "sync create s a b --remove-source --done-file {name}.ok; sync run s --files-from l --files-from m",
			after:    "b/x=1 b/x.ok= b/y=2 b/y.ok= a/z=3 a/z.ok= l=x.ok m=y",
		},
		{
			name:     "a wildcard",
			before:   "a/x=1",
			commands: move + "*.done",
			code:     2,
			says:     "'{name}.done'",
		},
	})
}
