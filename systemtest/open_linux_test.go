//go:build integration

package systemtest

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit"
	"godwit/transfer/request"
)

// script creates a shell script, and returns its path.
func (w *world) script(name, text string) string {
	w.Helper()
	path := w.dir + "/" + name
	// The script is written by another process, because a fork of this one could keep it open for writing.
	check(w.T, exec.Command("sh", "-c", `printf '#!/bin/sh\n%s\n' "$1" >"$0"; chmod +x "$0"`, path, text).Run())
	return path
}

// openWithSocket also returns a function that tells the socket of the latest relay, which it reads from its greeting.
func (w *world) openWithSocket() (m *godwit.Manager, socket func() string) {
	program := w.script("wrapper", `godwit "$@" | { read -r line; printf '%s\n' "$line" >"$0.greeting"; cat "$0.greeting"; }`)
	m = must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Program: program, Commands: w.commands()}))
	w.Cleanup(func() { m.Close() })
	return m, func() string {
		var greeting struct{ Socket string }
		check(w.T, json.Unmarshal([]byte(readFile(program+".greeting")), &greeting))
		return greeting.Socket
	}
}

func TestOpenExplainsItsFailure(t *testing.T) {
	w := newWorld(t)
	old := w.script("old", "echo unknown flag >&2; exit 2")
	noRevision := w.script("no-revision", `echo '{"protocol":1,"socket":"/nowhere"}'; cat >/dev/null`)
	for program, want := range map[string]error{
		old: godwit.ErrOutdated, noRevision: godwit.ErrOutdated, w.dir + "/none": exec.ErrNotFound, "no-godwit": exec.ErrNotFound,
	} {
		if _, err := godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Program: program}); !errors.Is(err, want) {
			t.Errorf("with the program %s: got %v, want %v", program, err, want)
		}
	}
	if _, err := godwit.Open(w.ctx, old+"/state", nil); err == nil || errors.Is(err, godwit.ErrOutdated) || !strings.Contains(err.Error(), "not a directory") {
		t.Errorf("with a folder below a file: %v", err)
	}
	if _, err := godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: map[string][]string{"a": {"no-program"}}}); err == nil || !strings.Contains(err.Error(), "no-program") {
		t.Errorf("with a command that does not exist: %v", err)
	}
}

func TestTransferOutlastsItsManager(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	r := w.get("/held", "a")
	r.Path = must(filepath.Rel(must(os.Getwd()), r.Path))
	id := must(m.Start(w.ctx, r)).ID
	if relay := w.processes("--relay")[0]; must(syscall.Getpgid(relay)) == syscall.Getpgrp() {
		t.Error("Ctrl-C would end the relay")
	}
	check(t, m.Close())
	if _, err := m.Get(w.ctx, id); !errors.Is(err, http.ErrServerClosed) {
		t.Errorf("a call after Close got %v", err)
	}
	w.release()
	w.awaitQuiet()
	if got := readFile(w.dir + "/a"); got != content {
		t.Errorf("the file has %q", got)
	}
	next := w.open()
	if got := w.unacknowledged(next); got != id {
		t.Errorf("Transfers yields %q, want %q", got, id)
	}
	if got := must(next.Client().Get(w.ctx, id)).GetLabels(); got[request.KeepLabel] != "true" {
		t.Errorf("with the labels %v, the transfer expires after a week", got)
	}
}

// TestCloseEndsUnreadContent expects the relay to exit without an error, and so before the end of its grace period.
func TestCloseEndsUnreadContent(t *testing.T) {
	w := newWorld(t)
	program := w.script("wrapper", `godwit "$@"; echo $? >"$0.code"`)
	m := must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Program: program}))
	check(t, os.WriteFile(w.dir+"/large", make([]byte, 8<<20), 0o600))
	last := must(w.run(m, godwit.Request{URL: "file://" + w.dir + "/large", Path: w.dir + "/copy"}))
	unread := must(last.Open(w.ctx))
	defer unread.Close()
	must(unread.Read(make([]byte, 1)))
	must(io.Copy(io.Discard, must(last.Open(w.ctx)))) // meanwhile the first stream fills its socket
	check(t, m.Close())
	if code := readFile(program + ".code"); code != "0\n" {
		t.Errorf("the relay has exited with %q", code)
	}
}

func TestRelayKeepsItsFolderUntilClose(t *testing.T) {
	w := newWorld(t)
	m, socket := w.openWithSocket()
	first := filepath.Dir(socket())
	w.signal(syscall.SIGTERM, "--relay")
	if err := os.Remove(first); err != nil {
		t.Errorf("after a signal, another user could create the folder of the socket: %v", err)
	}
	w.unacknowledged(m)
	check(t, m.Close())
	if _, err := os.Stat(filepath.Dir(socket())); err == nil {
		t.Error("the folder of the socket outlasts Close")
	}
}

// TestRelayForwardsUnknownFields expects the refusal of the node. A relay that dropped the field would get none.
func TestRelayForwardsUnknownFields(t *testing.T) {
	w := newWorld(t)
	_, socket := w.openWithSocket()
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", socket())
	}}
	defer transport.CloseIdleConnections()
	relay := &http.Client{Transport: transport}
	for method, body := range map[string]string{
		"TransferService/CreateTransfer":          `{"transfer": {"future": 1, "source": {"url": "` + w.url + `"}, "destination": {"url": "file://` + w.dir + `/a"}}}`,
		"CompletionService/CreateCompletionGroup": `{"completionGroup": {"future": 1, "exec": "finish"}}`,
	} {
		response := must(relay.Post("http://localhost/godwit.v1."+method, "application/json", strings.NewReader(body)))
		got := string(must(io.ReadAll(response.Body)))
		response.Body.Close()
		if response.StatusCode != http.StatusBadRequest || !strings.Contains(got, "future") {
			t.Errorf("%s: got %s %s", method, response.Status, got)
		}
	}
}

func TestApplicationIsSmall(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	root := must(filepath.Abs(".."))
	module, requirements, _ := strings.Cut(readFile("../go.mod"), "\n")
	module = strings.TrimPrefix(module, "module ")
	for name, text := range map[string]string{
		"go.mod": "module example.org/app\n" + requirements + "require " + module + " v0.0.0\nreplace " + module + " => " + root + "\n",
		"go.sum": readFile("../go.sum"),
		"main.go": `package main
			import ("context"; "fmt"; "` + module + `")
			func main() {
				m, _ := godwit.Open(context.Background(), "state", nil)
				fmt.Println(m.StartGroup(context.Background(), godwit.Group{}, godwit.Request{}))
			}`,
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	// The flags of the environment must not strip the program.
	if output, err := exec.Command("go", "build", "-C", dir, "-ldflags=", "-o", "app").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	size := must(os.Stat(dir + "/app")).Size()
	modules := len(must(buildinfo.ReadFile(dir + "/app")).Deps)
	t.Logf("the application has %.1f MiB, and links %d modules", float64(size)/(1<<20), modules)
	if size > 20<<20 || modules > 5 {
		t.Error("the limits are 20 MiB and 5 modules")
	}
}

func TestDocumentationIsShort(t *testing.T) {
	t.Parallel()
	if lines := bytes.Count(must(exec.Command("go", "doc", "-all", "..").Output()), []byte("\n")); lines > 230 {
		t.Errorf("go doc -all prints %d lines, want at most 230", lines)
	}
}
