//go:build integration || race

package systemtest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
)

// playOnFTP plays a situation whose commands write @ for an FTP server of the current folder.
func playOnFTP(t *testing.T, s situation) {
	s.play(t, s.commands, func(w *copyWorld, args []string, _ bool) {
		folder, err := os.Getwd()
		if err != nil {
			t.Fatal(err)
		}
		url := "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + ftptest.New(t, folder).Addr + "/"
		for i := range args {
			args[i] = strings.Replace(args[i], "@", url, 1)
		}
		if out := w.exits(t, s.code, args...); !strings.Contains(out, s.says) {
			t.Errorf("the output lacks %q:\n%s", s.says, out)
		}
	})
}

func TestFoldersThatOverlapOnAServer(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	const files = "p/a=1 p/sub/a=22 other/a=333 inner->p/sub outer->p apart->other"
	for _, commands := range []string{
		"sync @p @inner",
		"sync @inner @p",
		"sync @p/sub @outer --delete=all",
		"sync @p @other --backup-dir @inner",
		"cp -r @p @inner --if-exists overwrite",
		"mv -r @p @inner --if-exists overwrite",
	} {
		t.Run(commands, func(t *testing.T) {
			playOnFTP(t, situation{before: files, commands: commands, code: 2, says: "overlap through"})
		})
	}
	for commands, after := range map[string]string{
		"sync @p @inner --dry-run":      files,
		"sync @inner @apart":            strings.Replace(files, "333", "22", 1),
		"sync @p @p/sub --exclude sub/": strings.Replace(files, "22", "1", 1),
	} {
		t.Run(commands, func(t *testing.T) { playOnFTP(t, situation{before: files, commands: commands, after: after}) })
	}
}

// Like vsftpd, the server describes a link to a folder as a missing file.
func TestMoveOntoALinkToAFolderOnAServer(t *testing.T) {
	playOnFTP(t, situation{before: "a=1 d/x=2 link->d", commands: "mv @a @link", code: 1, says: "a folder with that name exists"})
}

func TestFolderInsideAnother(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	const mirrors = "site/x=1 manual/y=2"
	const mirrored = mirrors + " www/x=1 www/docs/y=2"
	playSituations(t, slices.Concat(
		refused("a/x=1 a/b/x=2", "overlap", "sync a a/b", "sync a/b a --delete", "sync a a/b --delete --exclude /b", "mv -r a a/b --if-exists overwrite",
			"sync a/b c/d --backup-dir c"),
		[]situation{
			{name: "into the folder above", before: "in/sub/x=1 in/sub/d/y=2 in/z=3", commands: "mv -r in/sub in/", after: "in/x=1 in/d/y=2 in/z=3"},
			{name: "matches into the folder above", before: "in/x=1 in/d/y=2", commands: "mv -r in/* .", after: "in/ x=1 d/y=2"},
			{
				name:     "a file that would land in the source",
				before:   "in/sub/x=1 in/sub/sub/x=2",
				commands: "mv -r in/sub in/ --if-exists overwrite",
				code:     7,
				says:     "contains the source",
				after:    "in/x=1 in/sub/sub/x=2",
			},
			{
				name:     "into a subfolder",
				before:   "in/a.csv=1 in/b.txt=2 in/archive/c.csv=3",
				commands: "mv -r in in/archive --min-age 10m --include *.csv",
				after:    "in/archive/a.csv=1 in/b.txt=2 in/archive/c.csv=3",
			},
			{name: "everything into a new subfolder", before: "in/x=1 in/d/y=2", commands: "mv -r in in/old", after: "in/old/x=1 in/old/d/y=2"},
			{name: "a repeated copy into a subfolder", before: "in/x=1", commands: "cp -r in in/old; cp -r in in/old", after: "in/x=1 in/old/x=1"},
			{
				name:     "within a bucket",
				before:   "s3://one/in/sub/x=1",
				commands: "mv -r s3://one/in/sub s3://one/in; mv -r s3://one/in s3://one/in/old",
				after:    "s3://one/in/old/x=1",
			},
			{
				name:     "backups in the destination",
				before:   "a/x=1 out/x=22 out/y=3",
				commands: "sync a out --delete=all --backup-dir out/.trash --exclude /.trash; sync a out --delete=all --backup-dir out/.trash",
				after:    "a/x=1 out/x=1 out/.trash/x=22 out/.trash/y=3",
			},
			{
				name:     "a file that would land among the backups",
				before:   "a/old/x=1 out/old/x=22",
				commands: "sync a out --backup-dir out/old",
				code:     7,
				says:     "old/: destination path contains the source, the backups",
			},
			{name: "two mirrors", before: mirrors, commands: "sync site www --delete; sync manual www/docs --delete; sync site www --delete", after: mirrored},
			{
				name:     "a mirror in an excluded folder",
				before:   mirrors,
				commands: "sync manual www/docs --delete=all; sync site www --delete=all --exclude /docs",
				after:    mirrored,
			},
			{
				name:     "a mirror that would delete the other",
				before:   mirrors,
				commands: "sync manual www/docs --delete; sync site www --delete=all",
				code:     1,
				says:     "exclude the inner folder",
				after:    mirrors + " www/docs/y=2",
			},
		},
	))
	playOnFTP(t, situation{before: "in/sub/x=1 in/sub/d/y=2", commands: "mv -r @in/sub @in; mv -r @in @in/old", after: "in/old/x=1 in/old/d/y=2"})
}
