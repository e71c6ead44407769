//go:build integration || race

package systemtest

import (
	"strings"
	"testing"

	"godwit/storage/backend/ftp/ftptest"
)

func TestRemovalsDoNotGuessPatterns(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "rm again",
			before:   "x[1]=1 x1=2",
			commands: "rm x[1]; rm x[1]",
			code:     4,
			says:     "use --glob",
			after:    "x1=2",
		},
		{
			name:     "rm again in a bucket",
			before:   "s3://one/x%3F/f=1 s3://one/x1/f=2",
			commands: "rm -r --yes s3://one/x?; rm -r --yes s3://one/x?",
			code:     4,
			says:     "use --glob",
			after:    "s3://one/x1/f=2",
		},
		{
			name:     "mv again",
			before:   "x[1]=1 x1=2",
			commands: "mv x[1] d/; mv x[1] d/",
			code:     4,
			says:     "use --glob",
			after:    "d/x[1]=1 x1=2",
		},
		{
			name:     "rm with --glob",
			before:   "x[1]=1 x1=2",
			commands: "rm --glob x[1]",
			after:    "x[1]=1",
		},
		{
			name:     "mv with --glob",
			before:   "x[1]=1 x1=2",
			commands: "mv --glob x[1] d/; mv --glob x[1] d/",
			code:     4,
			says:     "no files match",
			after:    "x[1]=1 d/x1=2",
		},
		{
			name:     "rm of a name with a star",
			before:   "[x]*=1 x1=2",
			commands: "rm [x]*",
			code:     2,
			says:     "use '[[]x][*]'",
		},
		{
			name:     "mv of a name with a star",
			before:   "x*=1 x1=2",
			commands: "mv x* d/",
			code:     2,
			says:     "use 'x[*]'",
		},
		{
			name:     "a star in brackets",
			before:   "[x]*=1 x*=2 x1=3",
			commands: "mv x[*] d/; rm [[]x][*]; rm [[]x][*]",
			code:     4,
			after:    "d/x*=2 x1=3",
		},
	})
}

func TestRmExplainsWhatStays(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "missing prefix",
			before:   "s3://one/x=1",
			commands: "rm s3://one/nope/",
			code:     4,
		},
		{
			name:     "prefix without -r",
			before:   "s3://one/d/x=1",
			commands: "rm s3://one/d/",
			code:     2,
			says:     "use -r",
		},
		{
			name:     "matching folder",
			before:   "e/x=1 e/d/y=2",
			commands: "rm e/*",
			says:     "skipping folder d/; use -r",
			after:    "e/d/y=2",
		},
		{
			name:     "matching prefix at the second level",
			before:   "s3://one/e/x=1 s3://one/e/d/y=2",
			commands: "rm s3://one/*/*",
			says:     "skipping folder e/d/",
			after:    "s3://one/e/d/y=2",
		},
		{
			name:     "filter for a file",
			before:   "x=1",
			commands: "rm --min-age 1d x",
			code:     2,
			says:     "-r --include /NAME",
		},
		{
			name:     "filter for a file in its folder",
			before:   "x=1 y=2",
			commands: "rm --min-age 1d . -r --include /x --yes",
			after:    "y=2",
		},
	})
}

func TestRmCountsNoImpliedFolder(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "no marker",
			before:   "s3://one/d/e/x=1 y=2",
			commands: "rm -r --yes s3://one/d",
			says:     "removed 1 file (1 B)\n",
			after:    "y=2",
		},
		{
			name:     "only a marker",
			before:   "s3://one/d/= y=2",
			commands: "rm -r --yes s3://one/d",
			says:     "1 folder",
			after:    "y=2",
		},
		{
			name:     "a marker and a file",
			before:   "s3://one/d/= s3://one/d/x=1 y=2",
			commands: "rm -r --yes s3://one/d",
			after:    "y=2",
		},
	})
}

func TestRmReportsTheRefusalOfAServer(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	writeFiles(t, root, map[string]string{"a locked": "1", "open": "2"})
	server := ftptest.New(t, root)
	server.Refuse = func(command, argument string) string {
		if command == "DELE" && strings.HasSuffix(argument, "locked") {
			return "550 On hold"
		}
		return ""
	}
	url := "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + server.Addr
	out := w.godwit(t, 3, "rm", url+"/a locked")
	for _, want := range []string{"/a locked: ", "On hold", "permission to delete", "store.denied"} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	w.godwit(t, 7, "rm", url+"/*", "--connections", "1")
	if left := filesIn(t, root); len(left) != 1 {
		t.Errorf("the server has %v, want only the locked file", left)
	}
}

func TestRmIgnoresTheVariableOfGlob(t *testing.T) {
	t.Setenv("GODWIT_GLOB", "true")
	playSituations(t, []situation{{name: "brackets", before: "a1=1", commands: "rm a[1]", code: 4}})
}
