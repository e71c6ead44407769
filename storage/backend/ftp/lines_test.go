package ftp

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
)

var now = time.Date(2026, 1, 10, 12, 0, 0, 0, time.UTC)

func dated(entry backend.Info, date string, precision time.Duration) backend.Info {
	entry.ModTime, _ = time.Parse(time.DateTime, date)
	entry.Precision = precision
	return entry
}

const day = 24 * time.Hour

var mlsdLines = map[string]backend.Info{
	"modify=20231114221320;perm=adfr;size=5;type=file;UNIX.mode=0644; a; b": dated(backend.Info{Path: "a; b", Size: 5}, "2023-11-14 22:13:20", time.Second),
	"Type=DIR;Modify=20231114221320.123;Size=4096;  lead":                   dated(backend.Info{Path: " lead", Dir: true, Size: -1}, "2023-11-14 22:13:20", time.Second),
	"type=file;UNIX.groupname=domain users;size=7; a=1; b":                  {Path: "a=1; b", Size: 7},
	"UNIX.ownername=Ann B. Lee;type=dir; size=1; x":                         {Path: "size=1; x", Dir: true, Size: -1},
	"type=file;size=7 a;type=dir; b":                                        {Path: "a;type=dir; b", Size: 7},
	"type=file;UNIX.group=staff a b":                                        {Path: "a b", Size: -1},
	"type=file; no facts":                                                   {Path: "no facts", Size: -1},
	"type=cdir; /home/bob":                                                  noEntry,
	"type=OS.unix=symlink;size=3; ln":                                       {Path: "ln", Link: true, Size: -1},
	"type=OS.unix=slink:/My Files; ln":                                      {Path: "ln", Link: true, Target: "/My Files", Size: -1},
	"type=OS.unix=chr-1/3; null":                                            {Path: "null", Special: true, Size: -1},
}

var listLines = map[string]backend.Info{
	"-rw-r--r--    1 0        0               5 Nov 14  2023  lead":   dated(backend.Info{Path: " lead", Size: 5}, "2023-11-14 00:00:00", day),
	"-rw-r--r--+ 1 bob Domain Users 7 Dec 31 23:59 9 Jan 1 2020 -> x": dated(backend.Info{Path: "9 Jan 1 2020 -> x", Size: 7}, "2025-12-31 23:59:00", time.Minute),
	"drwxr-sr-x 2 ftp 4096 Jan 11  1:00 ahead":                        dated(backend.Info{Path: "ahead", Dir: true, Size: -1}, "2026-01-11 01:00:00", time.Minute),
	"lrwxrwxrwx 1 0 0 6 2024-02-29 10:00 ln -> loop/f":                dated(backend.Info{Path: "ln", Link: true, Target: "loop/f", Size: -1}, "2024-02-29 10:00:00", time.Minute),
	"crw-rw-rw- 1 root root 1, 3 Jan  2  2020 null":                   dated(backend.Info{Path: "null", Special: true, Size: -1}, "2020-01-02 00:00:00", day),
	"-rw-r--r-- 1 0 0 1 Feb 29 10:00 caf\xe9":                         {Path: "caf\xe9", Size: 1},
	"11-14-23  10:13PM       <DIR>          My Files":                 dated(backend.Info{Path: "My Files", Dir: true, Size: -1}, "2023-11-14 22:13:00", time.Minute),
	"11-14-2023  22:13            1,500,000 12 monkeys.avi":           dated(backend.Info{Path: "12 monkeys.avi", Size: 1_500_000}, "2023-11-14 22:13:00", time.Minute),
}

func TestLines(t *testing.T) {
	check := func(parse lineParser, good map[string]backend.Info, bad ...string) {
		for line, want := range good {
			if got, ok := parse(line, now); !ok || !reflect.DeepEqual(got, want) {
				t.Errorf("%q:\n got %+v, %v\nwant %+v", line, got, ok, want)
			}
		}
		for _, line := range bad {
			if got, ok := parse(line, now); ok {
				t.Errorf("%q is accepted as %+v", line, got)
			}
		}
	}
	check(parseMLSD, mlsdLines, "name", "size=5; no type", "type=file;", "type=what; x")
	check(parseLIST, listLines, "name", "total recall", "ls: cannot open directory", "-rw-r--r-- 1 0 0 5 Nov 14", "FILE.TXT;1  1/16  14-NOV-2023 22:13")
}

func fuzzLines(f *testing.F, parse lineParser, seeds map[string]backend.Info) {
	for line := range seeds {
		f.Add(line + "\r\n")
	}
	f.Fuzz(func(t *testing.T, listing string) {
		_, err := readLines(strings.NewReader(listing), parse, func(entry backend.Info) error {
			if !strings.Contains(listing, entry.Path) || entry.Path == ".." || entry.Size < -1 {
				t.Errorf("got %+v", entry)
			}
			return nil
		})
		if err == nil && listing != "" && !strings.HasSuffix(listing, "\n") {
			t.Error("half a line is accepted")
		}
	})
}

func FuzzMLSD(f *testing.F) { fuzzLines(f, parseMLSD, mlsdLines) }
func FuzzLIST(f *testing.F) { fuzzLines(f, parseLIST, listLines) }
