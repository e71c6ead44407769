//go:build integration

package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/storage/backend/webtest"
)

func TestMeasureCountsChildren(t *testing.T) {
	took, err := measure(t.Context(), command{argv: shell("sh -c 'i=0; while [ $i -lt 20000 ]; do i=$((i+1)); done'; exit 0")})
	if err != nil {
		t.Fatal(err)
	}
	if took.cpu == 0 || took.rss == 0 || took.wall == 0 {
		t.Errorf("measure of a busy child = %+v, want cpu, rss and wall above 0", took)
	}
}

func TestMeasureReportsWhatAFailedCommandSaid(t *testing.T) {
	_, err := measure(t.Context(), command{argv: shell(`echo "$1" >&2; exit 3`, "no such\nhost")})
	if err == nil || !strings.Contains(err.Error(), "exit status 3") || !strings.Contains(err.Error(), "no such host") {
		t.Errorf(`measure of a failing command: %v, want an error with "exit status 3" and "no such host"`, err)
	}
}

func TestMeasureKillsTheWholeGroup(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "alive")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := measure(ctx, command{argv: shell(`sh -c 'echo up >"$1"; exec sleep 600' sh "$1"; true`, fifo)})
		done <- err
	}()
	if _, err := os.ReadFile(fifo); err != nil { // the child is up
		t.Fatal(err)
	}
	cancel()
	// The child holds the output open: the call returns only if it is dead too.
	if err := <-done; err == nil {
		t.Error("a killed command is no error")
	}
}

func TestKillAtKillsWhenHalfIsReached(t *testing.T) {
	half := make(chan struct{})
	close(half)
	if err := killAt(t.Context(), command{argv: shell("exec sleep 600")}, half); err != nil {
		t.Error(err)
	}
	if err := killAt(t.Context(), command{argv: shell("exit 4")}, make(chan struct{})); err == nil {
		t.Error("a command that ended by itself was killed")
	}
}

func TestTailKeepsTheEnd(t *testing.T) {
	var out tail
	for range 100 {
		out.Write([]byte("beginning of a long story "))
	}
	out.Write([]byte("end"))
	if got := out.String(); len(got) > errTail || !strings.HasSuffix(got, "story end") {
		t.Errorf("%d bytes: %q", len(got), got)
	}
}

func TestListFormats(t *testing.T) {
	dir := t.TempDir()
	lists, err := makeLists(dir, workload{
		source: tree{files: []treeFile{{path: "small-00000.bin"}, {path: "small-00001.bin"}}},
		from:   webSite("", "http://h/"),
		to:     localSite("/out"),
	})
	if err != nil {
		t.Fatal(err)
	}
	for program, want := range map[string]string{
		"godwit": "http://h/small-00000.bin\t/out/small-00000.bin\nhttp://h/small-00001.bin\t/out/small-00001.bin\n",
		"curl":   "url = \"http://h/small-00000.bin\"\noutput = \"/out/small-00000.bin\"\nurl = \"http://h/small-00001.bin\"\noutput = \"/out/small-00001.bin\"\n",
		"aria2c": "http://h/small-00000.bin\n  out=small-00000.bin\nhttp://h/small-00001.bin\n  out=small-00001.bin\n",
		"wget2":  "http://h/small-00000.bin\nhttp://h/small-00001.bin\n",
	} {
		if got, err := os.ReadFile(lists[program]); err != nil || string(got) != want {
			t.Errorf("the list for %s is %q, %v; want %q, nil", program, got, err, want)
		}
	}
}

func TestCompare(t *testing.T) {
	const size = 3 * webtest.BlockSize
	read := func(generation uint64, from, to int64) io.Reader {
		return io.NewSectionReader(webtest.Content{Generation: generation, Size: size}, from, to-from)
	}
	for want, result := range map[string]io.Reader{
		"right":                           read(after, 0, size),
		"the old version":                 read(before, 0, size),
		"of 10 bytes":                     read(after, 0, 10),
		"mixed (33 % of another version)": io.MultiReader(read(before, 0, webtest.BlockSize), read(after, webtest.BlockSize, size)),
	} {
		if got, err := compare(result, after, size); got != want || err != nil {
			t.Errorf("compare = %q, %v; want %q, nil", got, err, want)
		}
	}
}
