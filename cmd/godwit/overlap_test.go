package main

import (
	"os"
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
	speedtest.Slow(t)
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
	playOnFTP(t, situation{before: "a=1 d/x=2 link->d", commands: "mv @a @link", code: 1, says: "there is a folder of that name"})
}
