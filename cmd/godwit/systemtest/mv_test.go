//go:build integration || race

package systemtest

import (
	"testing"

	"godwit/internal/speedtest"
)

// TestMovesOfOtherTools has the situations in which rclone, the AWS CLI and rsync test moving, and the states in
// which those tools end. They replace files by default, which godwit does only on request.
func TestMovesOfOtherTools(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	playSituations(t, []situation{
		// rclone, fs/sync
		{
			name:     "empty folders are created",
			before:   "a/s/x=1 a/e/ b/",
			commands: "sync a b --remove-source --empty-dirs",
			after:    "a/s/ a/e/ b/s/x=1 b/e/",
			peer:     "rclone move a b --create-empty-src-dirs",
		},
		{
			name:     "empty folders are not created",
			before:   "a/s/x=1 a/e/ b/",
			commands: "sync a b --remove-source --empty-dirs=false",
			after:    "a/s/ a/e/ b/s/x=1",
			peer:     "rclone move a b",
		},
		{
			name:     "over an older file",
			before:   "a/s/x=newer b/s/x=old",
			commands: "sync a b --remove-source --if-exists overwrite",
			after:    "a/s/ b/s/x=newer",
			peer:     "rclone move a b",
		},
		{
			name:     "over earlier copies in one store",
			before:   "s3://one/x=1",
			commands: "cp -r s3://one/ s3://two/; + s3://one/x=22; mv -r s3://one/ s3://two/ --if-exists overwrite; + s3://one/x=333; mv -r s3://one/ s3://two/ --if-exists overwrite",
			after:    "s3://two/x=333",
		},
		{
			name:     "into a folder with other files",
			before:   "a/x=1 b/y=2",
			commands: "sync a b --remove-source",
			after:    "a/ b/x=1 b/y=2",
			peer:     "rclone move a b",
		},
		{
			name:     "emptied folders are removed",
			before:   "a/s/x=1 a/t/u/y=2 b/",
			commands: "mv -r a/* b",
			after:    "a/ b/s/x=1 b/t/u/y=2",
			peer:     "rclone move a b --delete-empty-src-dirs",
		},
		{
			name:     "leaves the markers of emptied folders",
			before:   "a/s/x=1 a/t/u/y=2 b/",
			commands: "sync a b --remove-source",
			says:     "2 removed",
			after:    "a/s/ a/t/u/ b/s/x=1 b/t/u/y=2",
			peer:     "rclone move a b",
		},
		{
			name:     "existing files are skipped",
			before:   "a/x=1 a/y=2 b/",
			commands: "mv -r a b --if-exists skip; + a/x=33; mv -r a b --if-exists skip",
			after:    "a/x=33 b/x=1 b/y=2",
			peer:     "rclone move a b --ignore-existing; + a/x=33; rclone move a b --ignore-existing",
		},
		{
			name:     "new, equal and different files",
			before:   "a/new=11111 a/same=2 a/other=33333 b/same=2 b/other=4444",
			commands: "sync a b --remove-source --if-exists overwrite; mv -r b c",
			after:    "a/ c/new=11111 c/same=2 c/other=33333",
			peer:     "rclone move a b; rclone move b c",
		},
		{
			name:     "with a filter",
			before:   "a/new=11111 a/same=2 a/other=33333 b/same=2 b/other=4444",
			commands: "mv -r a b --min-size 3 --if-exists overwrite; mv -r b c --min-size 3",
			after:    "a/same=2 b/same=2 c/new=11111 c/other=33333",
			peer:     "rclone move a b --min-size 3B; rclone move b c --min-size 3B",
		},
		{
			name:     "folders that were empty are removed",
			before:   "a/new=11111 a/same=2 a/other=33333 b/same=2 b/other=4444 a/e/",
			commands: "mv -r a b --if-exists overwrite --empty-dirs=false",
			after:    "b/new=11111 b/same=2 b/other=33333",
			peer:     "rclone move a b --delete-empty-src-dirs; rclone rmdir a", // rclone move keeps SRC itself
		},
		{
			name:     "into its own subfolder",
			before:   "s3://one/x=1",
			commands: "mv -r s3://one/ s3://one/s/",
			after:    "s3://one/s/x=1",
		},
		// rclone, fs/operations
		{
			name:     "one file twice, then onto itself",
			before:   "x=1",
			commands: "mv x s/y; + x=1; mv x s/y; mv s/y s/y",
			code:     2,
			after:    "s/y=1",
			peer:     "rclone moveto x s/y; + x=1; rclone moveto x s/y; rclone moveto s/y s/y",
		},
		{
			name:     "an existing file is skipped",
			before:   "x=1",
			commands: "mv x b/x --if-exists skip; + x=22; mv x b/x --if-exists skip",
			after:    "x=22 b/x=1",
			peer:     "rclone moveto x b/x --ignore-existing; + x=22; rclone moveto x b/x --ignore-existing",
		},
		{
			name:     "the replaced file is kept",
			before:   "a/x=newer b/x=old",
			commands: "mv -r a b --include /x --if-exists overwrite --backup-dir c",
			after:    "a/ b/x=newer c/x=old",
			peer:     "rclone moveto a/x b/x --backup-dir c",
		},
		{
			name:     "a folder gets another name",
			before:   "a/x=1 a/s/t/y=2 a/s/e/ a/f/",
			commands: "mv -r a b",
			after:    "b/x=1 b/s/t/y=2 b/s/e/ b/f/",
			peer:     "rclone moveto a b",
		},
		// AWS CLI
		{
			name:     "file to object",
			before:   "x=1",
			commands: "mv x s3://one",
			after:    "s3://one/x=1",
		},
		{
			name:     "object to file",
			before:   "s3://one/x=1",
			commands: "mv s3://one/x y",
			after:    "y=1",
		},
		{
			name:     "object to object",
			before:   "s3://one/x=1",
			commands: "mv s3://one/x s3://two/x",
			after:    "s3://two/x=1",
		},
		{
			name:     "in parts, there and back",
			before:   "x=LARGE",
			commands: "mv x s3://one/ --part-size 5MiB; mv s3://one/x s3://two/ --part-size 5MiB; mv s3://two/x y",
			after:    "y=LARGE",
		},
		{
			name:     "to a missing bucket",
			before:   "x=1",
			commands: "mv x s3://missing/x",
			code:     1,
		},
		{
			name:     "object onto itself",
			before:   "s3://one/x=1",
			commands: "mv s3://one/x s3://one/x --if-exists overwrite",
			code:     2,
		},
		{
			name:     "large object into its own folder",
			before:   "s3://one/x=LARGE",
			commands: "mv s3://one/x s3://one/ --if-exists overwrite",
			code:     2,
		},
		{
			name:     "dry run",
			before:   "s3://one/x=1",
			commands: "mv s3://one/x s3://one/y --dry-run",
			says:     "would move s3://one/x to s3://one/y",
		},
		// rsync
		{
			name:     "only folders stay",
			before:   "a/x=1 a/empty= a/s/t/y=2 a/e/ a/l->x",
			commands: "sync a b --remove-source --empty-dirs --links keep",
			after:    "a/s/t/ a/e/ b/x=1 b/empty= b/s/t/y=2 b/e/ b/l->x",
			peer:     "rsync -a --remove-source-files a/ b",
		},
	})
}

func TestMove(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	playSituations(t, []situation{
		{
			name:     "folder named with a dot stays",
			before:   "a/.x=1 a/sub/y=2",
			commands: "mv -r a/. b",
			after:    "a/ b/.x=1 b/sub/y=2",
		},
		{
			name:     "folder markers",
			before:   "s3://one/q/= s3://one/q/d/= s3://one/q/e/= s3://one/q/e/f=1 s3://one/r/= s3://one/r/f=2 s3://one/s/=",
			commands: "mv -r s3://one/q q; mv -r s3://one/r r",
			after:    "q/d/ q/e/f=1 r/f=2 s3://one/s/=",
		},
		{
			name:     "name used again with the same size and time",
			before:   "x=1",
			commands: "mv x b/; + x=2; mv x b/",
			code:     5,
			after:    "x=2 b/x=1",
		},
		{
			name:     "name used again with overwrite",
			before:   "x=1",
			commands: "mv x b/ --if-exists overwrite; + x=2; mv x b/ --if-exists overwrite",
			after:    "b/x=2",
		},
		{
			name:     "different file in a folder",
			before:   "a/x=1 a/y=3 b/x=2",
			commands: "mv -r a b",
			code:     7,
			after:    "a/x=1 b/x=2 b/y=3",
		},
		{
			name:     "a name that cannot be sent as JSON",
			before:   "s3://one/\uFFFD=1",
			commands: "mv s3://one/\uFFFD x",
			after:    "x=1",
		},
		{
			name:     "after a copy",
			before:   "x=1",
			commands: "cp x b/; mv x b/",
			after:    "b/x=1",
		},
		{
			name:     "copy after a move",
			before:   "x=1",
			commands: "mv x b/; + x=22; cp x b/ --if-exists overwrite",
			after:    "x=22 b/x=22",
		},
		{
			name:     "the next file does not come",
			before:   "x=1",
			commands: "mv x b/; mv x b/",
			code:     4,
			after:    "b/x=1",
		},
		{
			name:     "one of the next files does not come",
			before:   "x=1 y=2",
			commands: "mv x y b/; + y=2; mv x y b/",
			code:     7,
			after:    "b/x=1 b/y=2",
		},
		{
			name:     "onto another source",
			before:   "b/s/x=1 b/s/s/x=2",
			commands: "mv b/s/** b/ --if-exists overwrite",
			code:     2,
			says:     "both a source and the destination",
		},
		{
			name:     "report in CSV",
			before:   "a/x=1",
			commands: "sync create n a b --remove-source; sync run n; sync report n -o csv",
			says:     ",true\n",
			after:    "a/ b/x=1",
		},
		{
			name:     "into an excluded subfolder",
			before:   "a/x=1 a/s/y=2 a/old/z=3",
			commands: "mv -r a a/old --exclude old/",
			after:    "a/old/x=1 a/old/s/y=2 a/old/z=3",
		},
		{
			name:     "into an excluded prefix",
			before:   "s3://one/x=1 s3://one/old/1/z=3",
			commands: "mv -r s3://one/ s3://one/old/1/ --exclude old/",
			after:    "s3://one/old/1/x=1 s3://one/old/1/z=3",
		},
		{
			name:     "into an excluded link to the source",
			before:   "a/x=1 a/old->.",
			commands: "mv -r a a/old --exclude old/",
			code:     2,
		},
		{
			name:     "into a match with an odd name",
			before:   "a/x=1 a/[{o}]/z=3",
			commands: "mv -r a/* a/[{o}]",
			after:    "a/[{o}]/x=1 a/[{o}]/z=3",
		},
		{
			name:     "one level up",
			before:   "a/d/x=1 a/d/s/y=2",
			commands: "mv a/d/** a",
			after:    "a/d/s/ a/x=1 a/s/y=2",
		},
		{
			name:     "wildcard that matches a folder",
			before:   "a/x=1 a/s/y=2",
			commands: "mv a/* b/",
			says:     "skipping folder s/",
			after:    "a/s/y=2 b/x=1",
		},
		{
			name:     "empty list",
			before:   "a/x=1 list=",
			commands: "sync create n a b --remove-source; sync run n --files-from list",
		},
		{
			name:     "missing source",
			before:   "b/x=1",
			commands: "mv x b/",
			code:     4,
		},
		{
			name:     "wildcard",
			before:   "x.csv=1 y.csv=2 z=3",
			commands: "mv *.csv done/",
			after:    "done/x.csv=1 done/y.csv=2 z=3",
		},
		{
			name:     "wildcard leaves other folders",
			before:   "a/s/x=1 a/e/",
			commands: "mv -r a/s* b",
			after:    "a/e/ b/s/x=1",
		},
		{
			name:     "two names of one file",
			before:   "a/x=1 b->a",
			commands: "mv a/x b/x --if-exists overwrite",
			code:     2,
		},
		{
			name:     "standard output",
			before:   "x=1",
			commands: "mv x /dev/null",
			code:     2,
		},
		{
			name:     "dry run of a folder",
			before:   "a/x=1 a/equal=2 a/e/ b/equal=2",
			commands: "mv -r a b --dry-run",
			says:     "equal",
		},
		{
			name:     "report",
			before:   "a/x=1",
			commands: "sync create n a b --remove-source; sync run n; sync report n",
			says:     "x  (source removed)",
			after:    "a/ b/x=1",
		},
		{
			name:     "archive",
			before:   "a/x=1",
			commands: "sync create n a b --archive-dir c; sync run n; sync report n",
			says:     "x  (source archived)",
			after:    "a/ b/x=1 c/x=1",
		},
		{
			name:     "listed paths",
			before:   "a/x=1 a/y=2 list=./y",
			commands: "sync create n a b --remove-source; sync run n --files-from list",
			after:    "a/x=1 b/y=2 list=./y",
		},
	})
}
