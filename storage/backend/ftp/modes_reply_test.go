package ftp

import (
	"io/fs"
	"testing"
)

var modeLines = map[string]fs.FileMode{
	" modify=20260101000000;type=file;UNIX.mode=0640;UNIX.owner=0; /a b": 0o640,
	" type=file;unix.mode=0o600; a b":                                    0o600,
	" type=dir;UNIX.mode=02750; a b":                                     0o750,
	" type=OS.unix=symlink;UNIX.mode=0777; a b":                          0,
	" type=file;size=3; x;unix.mode=0666;":                               0,
	"-rw-r-----    1 0        0               3 Jan 09 11:00 a b":        0o640,
	" -rwsr-S--x   1 root     root            3 Jan  9  2020 ./d/a b":    0o741,
	"-rw-rw-rw-    1 0        0               3 Jan 09 11:00 other":      0,
	"lrwxrwxrwx    1 0        0               3 Jan 09 11:00 a b":        0,
	"Connected to 127.0.0.1":                                             0,
}

func modeIn(line string) fs.FileMode {
	r := &reply{lines: []string{"Start", line, "End"}}
	return r.modeFact() | r.listedMode("a b")
}

func TestModeInReply(t *testing.T) {
	for line, want := range modeLines {
		if got := modeIn(line); got != want {
			t.Errorf("%q: got %o, want %o", line, got, want)
		}
	}
}

func FuzzModeInReply(f *testing.F) {
	for line := range modeLines {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if mode := modeIn(line); mode != mode.Perm() {
			t.Errorf("got %o", mode)
		}
	})
}
