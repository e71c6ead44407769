package systemtest

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit"
	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/node/background"
)

const content = "the content of every file"

// bin is first in $PATH. It has the godwit program, and a notify-send that appends its text to the file "shown" there.
var bin string

func TestMain(m *testing.M) {
	bin = must(os.MkdirTemp("", "godwit-bin-"))
	defer os.RemoveAll(bin)
	for _, variable := range cloudtest.Environ(nil, "PATH="+bin+":"+os.Getenv("PATH")) {
		name, value, _ := strings.Cut(variable, "=")
		os.Setenv(name, value)
	}
	speedtest.Parallel(8)
	m.Run()
}

var build = sync.OnceValues(func() ([]byte, error) {
	if err := os.WriteFile(bin+"/notify-send", []byte("#!/bin/sh\necho \"$4\" >>"+bin+"/shown\n"), 0o700); err != nil {
		return nil, err
	}
	return exec.Command("go", "build", "-o", bin, "../cmd/godwit").CombinedOutput()
})

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is the folder of an application, and a web server. The server responds to /status/N with that status, and to
// a PUT or POST with its body. Until release is called, /held waits and /flaky is missing.
type world struct {
	*testing.T
	ctx      context.Context
	dir, url string
	release  func()
	// held counts the requests for /held.
	held atomic.Int32
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	return newSerialWorld(t)
}

// newSerialWorld is for a test beside which no other test may run.
func newSerialWorld(t *testing.T) *world {
	if output, err := build(); err != nil {
		t.Fatalf("building godwit: %v\n%s", err, output)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 2*time.Minute)
	t.Cleanup(cancel)
	released, release := context.WithCancel(ctx)
	w := &world{T: t, ctx: ctx, dir: speedtest.MemoryDir(t), release: release}
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		status, isStatus := strings.CutPrefix(r.URL.Path, "/status/")
		switch {
		case isStatus:
			rw.WriteHeader(must(strconv.Atoi(status)))
			return
		case r.Method == http.MethodPut, r.Method == http.MethodPost:
			body, _ := io.ReadAll(r.Body)
			rw.Write(append([]byte(r.Method+" "+r.Header.Get("X-Test")+" "), body...))
			return
		case r.URL.Path == "/flaky" && released.Err() == nil:
			http.NotFound(rw, r)
			return
		case r.URL.Path == "/held":
			w.held.Add(1)
			select {
			case <-released.Done():
			case <-r.Context().Done():
			}
		}
		http.ServeContent(rw, r, "", time.Unix(1e9, 0), strings.NewReader(content))
	}))
	t.Cleanup(server.Close)
	w.url = server.URL
	t.Cleanup(func() {
		w.signal(syscall.SIGKILL, "")
		if t.Failed() {
			t.Logf("the background log:\n%s", readFile(w.dir+"/state/background/log"))
		}
	})
	return w
}

func readFile(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// commands has "finish", which appends a line to the file "runs", and "stay", which then waits for the file "go".
func (w *world) commands() map[string][]string {
	const record = `echo "$GODWIT_GROUP $GODWIT_STATUS $1" >>"$0/runs"`
	return map[string][]string{
		"finish": {"sh", "-c", record, w.dir, "it's $1"},
		"stay":   {"sh", "-c", record + `; until [ -e "$0/go" ] || [ ! -d "$0" ]; do sleep 0.05; done`, w.dir, "it's $1"},
	}
}

func (w *world) open() *godwit.Manager {
	m := must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: w.commands()}))
	w.Cleanup(func() { m.Close() })
	return m
}

// processes returns the background workers and relays of the world whose command lines contain a word.
func (w *world) processes(word string) (pids []int) {
	for _, path := range must(filepath.Glob("/proc/[0-9]*/cmdline")) {
		if line := readFile(path); strings.HasSuffix(line, "--data-dir\x00"+w.dir+"/state\x00") && strings.Contains(line, word) {
			pids = append(pids, must(strconv.Atoi(filepath.Base(filepath.Dir(path)))))
		}
	}
	return pids
}

// signal sends a signal to those processes, and waits until they have exited.
func (w *world) signal(sig syscall.Signal, word string) {
	pids := w.processes(word)
	for _, pid := range pids {
		syscall.Kill(pid, sig)
	}
	for _, pid := range pids {
		w.await("the exit of a process", func() bool { return readFile("/proc/"+strconv.Itoa(pid)+"/cmdline") == "" })
	}
}

func (w *world) await(what string, done func() bool) {
	w.Helper()
	tick := time.NewTicker(25 * time.Millisecond)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-w.ctx.Done():
			w.Fatalf("%s has not happened", what)
		}
	}
}

// awaitQuiet waits until the background has nothing left to do. No manager may be open.
func (w *world) awaitQuiet() {
	w.Helper()
	w.await("the exit of the background process", func() bool { return len(w.processes("")) == 0 })
}

// get is the request for a download from a path of the server to a file.
func (w *world) get(path, name string) godwit.Request {
	return godwit.Request{URL: w.url + path, Path: w.dir + "/" + name}
}

// run starts a transfer and waits for its end.
func (w *world) run(m *godwit.Manager, r godwit.Request) (*godwit.Transfer, error) {
	t, err := m.Start(w.ctx, r)
	if err != nil {
		return nil, err
	}
	return t.Wait(w.ctx)
}

// unacknowledged returns the IDs that Transfers yields, sorted.
func (w *world) unacknowledged(m *godwit.Manager) string {
	var ids []string
	for t, err := range m.Transfers(w.ctx) {
		ids = append(ids, must(t, err).ID)
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

// group returns a group whose texts begin with the folder of the world.
func (w *world) group(run string) godwit.Group {
	return godwit.Group{ID: "album", Run: run, Success: w.dir + " {total} ready", Failure: w.dir + " {id} lacks {failed}+{canceled}"}
}

// startAlbum starts a group of two downloads, the second from a path of the server.
func (w *world) startAlbum(m *godwit.Manager, run, second string) []*godwit.Transfer {
	w.Helper()
	members, err := m.StartGroup(w.ctx, w.group(run), w.get("/file", "a"), w.get(second, "b"))
	check(w.T, err)
	return members
}

// ends returns the runs of commands and the notifications so far.
func (w *world) ends() (runs, shown string) {
	for line := range strings.Lines(readFile(bin + "/shown")) {
		if text, ours := strings.CutPrefix(line, w.dir+" "); ours {
			shown += text
		}
	}
	return strings.ReplaceAll(readFile(w.dir+"/runs"), " it's $1\n", "\n"), shown
}

func (w *world) wantEnds(wantRuns, wantShown string) {
	w.Helper()
	w.awaitQuiet()
	if runs, shown := w.ends(); runs != wantRuns || shown != wantShown {
		w.Errorf("got the runs %q and the notifications %q, want %q and %q", runs, shown, wantRuns, wantShown)
	}
}

// pause pauses a member, and waits until the background worker has parked the ticket of its group.
func (w *world) pause(member *godwit.Transfer) {
	w.Helper()
	check(w.T, member.Pause(w.ctx))
	w.await("the parking of the ticket", func() bool {
		return len(must(filepath.Glob(w.dir+"/state/background/tickets/*."+background.Paused))) > 0
	})
}

func (w *world) awaitRequest() {
	w.Helper()
	w.await("the request", func() bool { return w.held.Load() > 0 })
}
