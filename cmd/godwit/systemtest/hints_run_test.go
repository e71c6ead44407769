//go:build integration || race

package systemtest

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
)

// printedCommand matches an advised command in quotes, or at the end of a line.
var printedCommand = regexp.MustCompile(`(?m)(?:'|: )godwit ([^'\n]*)`)

// The advised command gets no flags but those that are printed, and the default data folder is empty.
func TestAdvisedCommandsWork(t *testing.T) {
	speedtest.Full(t)
	placeholders := strings.NewReplacer("SRC", "a", "DST", "b", "FILE", "password", "FINGERPRINT", "SHA256:"+strings.Repeat("A", 43))
	for _, c := range []struct {
		before, command string
		code            int
		// says is a part of the output of the advised command.
		says string
	}{
		{"", "sync status nightly", 2, "nightly"},
		{"", "sync shwo nightly", 2, "nightly"},
		{"", "sync stop nightly", 2, "paused"},
		{"", "sync start nightly", 2, "1 changed"},
		{"", "sync delete nightly", 2, ""},
		{"", "sync status", 2, "nightly"},
		{"", "sync show weekly", 4, "nightly"},
		{"", "sync create weekly a c", 0, "1 new"},
		{"", "copy a b", 2, "1 changed"},
		{"", "remote import rclone.conf", 0, "partner"},
		{"remote import rclone.conf", "remote show other", 4, "partner"},
		{"remote import rclone.conf", "remote delete partner", 2, ""},
		{"completion create g", "completion wait g --timeout 1s", 10, "g "},
	} {
		t.Run(c.command, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(speedtest.MemoryDir(t))
			t.Setenv("GODWIT_DATA_DIR", speedtest.MemoryDir(t))
			writeFiles(t, ".", map[string]string{
				"a/f": "tuesday", "b/f": "monday", "password": "sesame",
				"rclone.conf": "[partner]\ntype = sftp\nhost = 127.0.0.1\nuser = ann\npass = YWFhYWFhYWFhYWFhYWFhYXMaGgIlEQ\n",
			})
			w.godwit(t, 0, "sync", "create", "nightly", "a", "b")
			if c.before != "" {
				w.godwit(t, 0, strings.Fields(c.before)...)
			}
			advice := w.godwit(t, c.code, strings.Fields(c.command)...)
			if list := w.godwit(t, 0, "sync", "ls"); strings.Contains(list, "sync-") {
				t.Errorf("a sync is left behind:\n%s", list)
			}
			found := printedCommand.FindStringSubmatch(advice)
			if found == nil {
				t.Fatalf("no command is advised: %s", advice)
			}
			var out lockedBuffer
			code := run(t.Context(), strings.Fields(placeholders.Replace(found[1])), strings.NewReader(""), &out, &out)
			if code != 0 || !strings.Contains(out.String(), c.says) {
				t.Errorf("%s\nexit code %d, want %q in: %s", advice, code, c.says, out.String())
			}
		})
	}
}

func TestFoldersNamedLikeGuessedCommands(t *testing.T) {
	playSituations(t, []situation{
		{name: "the folder exists", before: "status/f=1", commands: "sync status b", after: "status/f=1 b/f=1"},
		{name: "a missing folder resembles a command", commands: "sync src b", code: 4},
		{name: "a missing path", commands: "sync ./status b", code: 4},
	})
}

func TestMessagesNameOnlyCommandsThatExist(t *testing.T) {
	speedtest.Full(t)
	root := newRoot(&cli.App{Lookup: noVariables})
	checked := 0
	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "node_modules" {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		code, err := os.ReadFile(path)
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(path, -1, len(code)), code, nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			for _, m := range quotedCommand.FindAllStringSubmatch(text, -1) {
				checked++
				if why := wrongCommand(root, strings.Fields(m[1])); why != "" && !strings.ContainsAny(why, "%[") && !strings.Contains(m[1], "help") {
					t.Errorf("%s names %s, which is not a valid command: %s", path, m[0], why)
				}
			}
		}
		return err
	})
	if err != nil || checked < 50 {
		t.Errorf("%d commands were checked: %v", checked, err)
	}
}
