//go:build linux

package subprocess

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// orphanScript names the environment variable that makes the test binary act as a node that runs a
// script.
const orphanScript = "COMMAND_TEST_SCRIPT"

func TestMain(m *testing.M) {
	if path := os.Getenv(orphanScript); path != "" {
		r, err := New(map[string]Config{"c": {Argv: []string{path}}})
		if err == nil {
			r.Run(context.Background(), Request{Name: "c"})
		}
		os.Exit(1)
	}
	if os.Getenv(actAsInit) != "" {
		runAsInit()
	}
	goleak.VerifyTestMain(m)
}

func TestCommandDiesWithItsNode(t *testing.T) {
	speedtest.Slow(t)
	for name, body := range map[string]string{
		"no child":   "echo x >&9; exec sleep 1000",
		"pipeline":   "sleep 1000 | { echo x >&9; sleep 1000; }",
		"own group":  "timeout 1000 sh -c 'echo x >&9; sleep 1000'; exit 1",
		"background": "trap '' TERM HUP IO; sleep 1000 >/dev/null 2>&1 & echo x >&9; wait",
	} {
		t.Run(name, func(t *testing.T) { killNodeDuring(t, body) })
	}
}

// awaitWatcher waits for the process that has the script's process ID as an argument. It starts just after the script.
const awaitWatcher = `until grep -qszx "0*$$" /proc/[0-9]*/cmdline; do :; done; `

// killNodeDuring kills a node once its script has written to descriptor 9, and waits until no process has that open.
func killNodeDuring(t *testing.T, body string) {
	t.Helper()
	runs := make(chan struct{})
	fifo, gone := watchFIFO(t, func() { close(runs) })
	node := exec.Command(os.Args[0])
	node.Env = append(os.Environ(), orphanScript+"="+script(t, "exec 9>"+fifo+"; "+awaitWatcher+body))
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	<-runs
	if err := node.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = node.Wait()
	gone()
}

// script writes a shell script and returns its path.
func script(t *testing.T, body string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

// newRunner has one command, c.
func newRunner(t *testing.T, c Config) *Runner {
	t.Helper()
	r, err := New(map[string]Config{"c": c})
	if err != nil {
		t.Fatal(err)
	}
	r.grace = 200 * time.Millisecond
	t.Cleanup(func() { noChildren(t) })
	return r
}

// noChildren checks that every child was waited for.
func noChildren(t *testing.T) {
	t.Helper()
	if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); !errors.Is(err, syscall.ECHILD) {
		t.Errorf("child %d is left (%v)", pid, err)
	}
}

func run(t *testing.T, r *Runner) Result {
	t.Helper()
	return r.Run(t.Context(), Request{Name: "c", Task: "t1", Attempt: 3, Attention: errcode.ListHidden, Input: strings.NewReader(`{"id":"g"}`)})
}

func TestRun(t *testing.T) {
	speedtest.Slow(t)
	path := script(t, `cat; echo; echo "$@" >&2; /usr/bin/env | /usr/bin/sort; pwd; exit 0`)
	r := newRunner(t, Config{Argv: []string{path, "; rm -rf /", "$(id)", "--flag"}, Env: map[string]string{"REGION": "eu west"}})
	t.Setenv("GODWIT_SECRET", "secret")
	res := run(t, r)
	if res.Err != nil || !res.HasExit || res.Exit != 0 {
		t.Fatalf("Run = %+v, want exit code 0 and no error", res)
	}
	want := []string{`{"id":"g"}`, "; rm -rf / $(id) --flag", "GODWIT_ATTENTION=list.hidden", "GODWIT_TASK_ATTEMPT=3", "GODWIT_TASK_ID=t1", "PATH=/usr/bin:/bin", "REGION=eu west", "/"}
	var got []string
	for line := range strings.Lines(res.Output) {
		// Set by the shell.
		if !strings.HasPrefix(line, "PWD=") && !strings.HasPrefix(line, "SHLVL=") && !strings.HasPrefix(line, "_=") && !strings.HasPrefix(line, "OLDPWD=") {
			got = append(got, strings.TrimSuffix(line, "\n"))
		}
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got %q", got)
	}
}

func TestRunFails(t *testing.T) {
	speedtest.Slow(t)
	for name, tt := range map[string]struct {
		body    string
		code    errcode.Code
		hasExit bool
		exit    int
	}{
		"exit code":         {"exit 7", errcode.ExecFailed, true, 7},
		"signal":            {"kill -9 $$", errcode.ExecFailed, false, 0},
		"reads no input":    {"exec 0<&-; exit 0", "", true, 0},
		"no such program":   {"nonesuch", errcode.ExecFailed, true, 127},
		"closes its output": {"exec >&- 2>&-; exit 3", errcode.ExecFailed, true, 3},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRunner(t, Config{Argv: []string{script(t, tt.body)}})
			res := r.Run(t.Context(), Request{Name: "c", Input: strings.NewReader(strings.Repeat("x", 1<<20))})
			code := errcode.Code("")
			if res.Err != nil {
				code = res.Err.Code
			}
			if code != tt.code || res.HasExit != tt.hasExit || res.Exit != tt.exit {
				t.Errorf("Run = %+v, want the error code %q, HasExit %t and exit code %d", res, tt.code, tt.hasExit, tt.exit)
			}
		})
	}
	r := newRunner(t, Config{Argv: []string{script(t, "")}})
	if res := r.Run(t.Context(), Request{Name: "d"}); res.Err == nil || res.Err.Code != errcode.Command {
		t.Errorf("unknown: %+v", res)
	}
}

func TestOutputIsBounded(t *testing.T) {
	speedtest.Slow(t)
	r := newRunner(t, Config{Argv: []string{script(t, "head -c 268435456 /dev/zero; echo the end")}})
	res := run(t, r)
	if res.Err != nil || len(res.Output) != maxOutput || !strings.HasSuffix(res.Output, "the end\n") {
		t.Errorf("%d bytes, %v", len(res.Output), res.Err)
	}
}

// watchFIFO creates a FIFO and returns its path and a function that waits until no process has it
// open for writing. It calls written when data is written.
func watchFIFO(t *testing.T, written func()) (path string, gone func()) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		f, err := os.Open(path) // when somebody writes
		if err == nil {
			if n, _ := f.Read(make([]byte, 1)); n > 0 {
				written()
			}
			_, err = io.Copy(io.Discard, f)
			_ = f.Close()
		}
		done <- err
	}()
	return path, func() {
		// The command may have been killed before it opened the FIFO.
		if f, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
			_ = f.Close()
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

// Processes that a command starts in its group are killed when it ends.
func TestGroupIsKilled(t *testing.T) {
	speedtest.Slow(t)
	for name, tt := range map[string]struct {
		body string
		code errcode.Code
	}{
		"runs for ever":          {"sleep 1000 9>$0.fifo", errcode.ExecTimeout},
		"ignores TERM":           {"trap '' TERM; (trap '' TERM; sleep 1000) 9>$0.fifo; sleep 1000", errcode.ExecTimeout},
		"child ignores TERM":     {"(trap '' TERM; sleep 1000) 9>$0.fifo & wait", errcode.ExecTimeout},
		"child in its own group": {"timeout 1000 sleep 1000 9>$0.fifo; exit 1", errcode.ExecTimeout},
		"leaves a child":         {"sleep 1000 9>$0.fifo & exit 0", ""},
		"forks twice":            {"(sleep 1000 9>$0.fifo &) & exit 0", ""},
		"child without output":   {"sleep 1000 9>$0.fifo >/dev/null 2>&1 </dev/null & exit 0", ""},
		"fails and leaves some":  {"for i in 1 2 3; do sleep 1000 9>$0.fifo & done; exit 1", errcode.ExecFailed},
	} {
		t.Run(name, func(t *testing.T) {
			fifo, gone := watchFIFO(t, func() {})
			// The child must have opened its FIFO before the shell ends.
			path := script(t, strings.ReplaceAll("exec 8>$0.fifo; "+tt.body, "$0.fifo", fifo))
			c := Config{Argv: []string{path}}
			if tt.code == errcode.ExecTimeout {
				c.Timeout = 300 * time.Millisecond
			}
			r := newRunner(t, c)
			res := run(t, r)
			code := errcode.Code("")
			if res.Err != nil {
				code = res.Err.Code
			}
			if code != tt.code || res.HasExit == (code == errcode.ExecTimeout) {
				t.Errorf("Run = %+v, want the error code %q, and an exit code unless the command timed out", res, tt.code)
			}
			gone()
		})
	}
}

// A process that has left the group is not killed, and does not delay the result.
func TestDaemonHoldsNobodyUp(t *testing.T) {
	speedtest.Slow(t)
	if _, err := os.Stat("/usr/bin/setsid"); err != nil {
		t.Skip("no setsid")
	}
	r := newRunner(t, Config{Argv: []string{script(t, `mkfifo $0.fifo; /usr/bin/setsid sh -c "echo \$\$ >$0.fifo; exec sleep 1000" & cat $0.fifo`)}})
	wantSurvivor(t, run(t, r))
}

// wantSurvivor checks that a command succeeded and printed the ID of a process that is still running, and kills that.
func wantSurvivor(t *testing.T, res Result) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(res.Output))
	if res.Err != nil || err != nil {
		t.Fatalf("Run of a command that leaves a daemon = %+v, want no error and a process ID", res)
	}
	defer syscall.Kill(pid, syscall.SIGKILL)
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err != nil || strings.Contains(string(stat), ") Z") {
		t.Errorf("the daemon was killed: %s, %v", stat, err)
	}
}

func TestOtherGroupOutlivesCommandThatExits(t *testing.T) {
	speedtest.Slow(t)
	r := newRunner(t, Config{Argv: []string{script(t, `mkfifo $0.fifo; timeout 1000 sh -c "echo \$\$ >$0.fifo; exec sleep 1000" & cat $0.fifo`)}})
	wantSurvivor(t, run(t, r))
}

func TestRunIsCanceled(t *testing.T) {
	speedtest.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	fifo, gone := watchFIFO(t, cancel)
	r := newRunner(t, Config{Argv: []string{script(t,
		"trap 'echo bye; exit 0' TERM; exec 9>"+fifo+"; echo started; echo x >&9; while :; do sleep 0.01; done")}})
	r.grace = time.Minute
	res := r.Run(ctx, Request{Name: "c"})
	if res.Err == nil || !errors.Is(res.Err, context.Canceled) || res.HasExit ||
		!strings.HasPrefix(res.Output, "started\n") || !strings.HasSuffix(res.Output, "bye\n") {
		t.Errorf(`the canceled Run = %+v, want context.Canceled, no exit code and the output from "started" to "bye"`, res)
	}
	gone()
	if res := r.Run(ctx, Request{Name: "c"}); res.Err == nil || !errors.Is(res.Err, context.Canceled) || res.Output != "" {
		t.Errorf("Run with a canceled context = %+v, want context.Canceled and no output", res)
	}
}

// TestDeployedProgram changes a program after the start. It runs as long as it is safe.
func TestDeployedProgram(t *testing.T) {
	speedtest.Slow(t)
	link := func(path, to string) error { return errors.Join(os.Remove(path), os.Symlink(to, path)) }
	for name, tc := range map[string]struct {
		deploy func(path, next string) error
		// refusal is a part of the error, or "" if the new program runs.
		refusal string
	}{
		"renamed":        {func(path, next string) error { return os.Rename(next, path) }, ""},
		"written to":     {func(path, _ string) error { return os.WriteFile(path, []byte("#!/bin/sh\necho new"), 0o700) }, ""},
		"a link":         {link, ""},
		"gone":           {func(path, _ string) error { return os.Remove(path) }, "program not found"},
		"not executable": {func(path, _ string) error { return os.Chmod(path, 0o600) }, "not executable"},
		"open to others": {func(path, _ string) error { return os.Chmod(path, 0o707) }, "chmod o-w"},
		"a link to an open program": {func(path, next string) error {
			return errors.Join(os.Chmod(next, 0o707), link(path, next))
		}, "chmod o-w"},
	} {
		t.Run(name, func(t *testing.T) {
			path := script(t, "echo old")
			r := newRunner(t, Config{Argv: []string{path}})
			if err := tc.deploy(path, script(t, "echo new")); err != nil {
				t.Fatal(err)
			}
			res := run(t, r)
			if tc.refusal == "" && (res.Err != nil || res.Output != "new\n") {
				t.Errorf("Run = %+v, want the output of the new program", res)
			}
			if tc.refusal != "" && (res.Err == nil || !strings.Contains(res.Err.Message, tc.refusal) || res.Output != "") {
				t.Errorf("Run = %+v, want an error with %q and no output", res, tc.refusal)
			}
		})
	}
}

// TestLinkToTheNextRelease points the configured link to another release, and keeps the old one.
func TestLinkToTheNextRelease(t *testing.T) {
	speedtest.Slow(t)
	current := filepath.Join(t.TempDir(), "current")
	if err := os.Symlink(script(t, "echo old"), current); err != nil {
		t.Fatal(err)
	}
	r := newRunner(t, Config{Argv: []string{current}})
	if err := errors.Join(os.Remove(current), os.Symlink(script(t, "echo new"), current)); err != nil {
		t.Fatal(err)
	}
	if res := run(t, r); res.Err != nil || res.Output != "new\n" {
		t.Errorf("Run = %+v, want the output of the new program", res)
	}
}

// A deployment may change the target of a link, but in a folder that is open to all, so may everybody.
func TestSwappedLinkIsFollowedOnlyInASafeFolder(t *testing.T) {
	speedtest.Slow(t)
	for mode, want := range map[os.FileMode]string{0o755: "second\n", 0o777 | os.ModeSticky: "second\n", 0o777: ""} {
		link := filepath.Join(t.TempDir(), "link")
		if err := errors.Join(os.Symlink(script(t, "echo first"), link), os.Chmod(filepath.Dir(link), mode)); err != nil {
			t.Fatal(err)
		}
		r := newRunner(t, Config{Argv: []string{link}})
		if res := run(t, r); res.Output != "first\n" {
			t.Errorf("mode %v: Run = %+v, want the output of the first program", mode, res)
		}
		if err := errors.Join(os.Remove(link), os.Symlink(script(t, "echo second"), link)); err != nil {
			t.Fatal(err)
		}
		if res := run(t, r); res.Output != want || (res.Err == nil) != (want != "") {
			t.Errorf("mode %v: Run after the link was swapped = %+v, want the output %q", mode, res, want)
		}
	}
}

func TestNewRefuses(t *testing.T) {
	good := script(t, "")
	open := script(t, "")
	plain := script(t, "")
	if err := errors.Join(os.Chmod(open, 0o702), os.Chmod(plain, 0o600)); err != nil {
		t.Fatal(err)
	}
	env := func(name, value string) Config {
		return Config{Argv: []string{good}, Env: map[string]string{name: value}}
	}
	for name, tt := range map[string]struct {
		config Config
		key    string
	}{
		"nothing":           {Config{}, "argv"},
		"relative":          {Config{Argv: []string{"sh"}}, "argv"},
		"climbing":          {Config{Argv: []string{"../bin/sh"}}, "argv"},
		"missing":           {Config{Argv: []string{good + "x"}}, "argv"},
		"folder":            {Config{Argv: []string{filepath.Dir(good)}}, "argv"},
		"device":            {Config{Argv: []string{"/dev/null"}}, "argv"},
		"open to others":    {Config{Argv: []string{open}}, "argv"},
		"not executable":    {Config{Argv: []string{plain}}, "argv"},
		"NUL":               {Config{Argv: []string{good, "a\x00b"}}, "argv"},
		"negative time":     {Config{Argv: []string{good}, Timeout: -1}, "timeout"},
		"negative limit":    {Config{Argv: []string{good}, Limit: -1}, "limit"},
		"long time":         {Config{Argv: []string{good}, Timeout: maxTimeout + 1}, "timeout"},
		"LD_PRELOAD":        {env("LD_PRELOAD", "x"), "env"},
		"LD_LIBRARY_PATH":   {env("LD_LIBRARY_PATH", "x"), "env"},
		"PATH":              {env("PATH", "x"), "env"},
		"IFS":               {env("IFS", "x"), "env"},
		"GODWIT_TASK_ID":    {env("GODWIT_TASK_ID", "x"), "env"},
		"a name with =":     {env("A=B", "x"), "env"},
		"a name of a digit": {env("1", "x"), "env"},
		"no name":           {env("", "x"), "env"},
		"NUL in a value":    {env("A", "\x00"), "env"},
	} {
		_, err := New(map[string]Config{"name": tt.config})
		if e, ok := errors.AsType[*ConfigError](err); !ok || e.Name != "name" || e.Key != tt.key {
			t.Errorf(`%s: New: %v, want a ConfigError for the key %s of the command "name"`, name, err, tt.key)
		}
	}
	_, err := New(map[string]Config{"a b": {Argv: []string{good}}})
	if e, ok := errors.AsType[*ConfigError](err); !ok || e.Name != "a b" {
		t.Errorf("a bad name: %v", err)
	}
	r, err := New(map[string]Config{"b": {Argv: []string{good}}, "a": {Argv: []string{good}}})
	if err != nil || !r.Has("a") || !r.Has("b") || r.Has("c") {
		t.Errorf("New with two commands = %+v, %v; want the commands a and b, nil", r, err)
	}
}

func TestTailKeepsTheEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var kept tail
		var all []byte
		for i, n := range rapid.SliceOfN(rapid.IntRange(0, 90_000), 0, 12).Draw(t, "writes") {
			p := make([]byte, n)
			for j := range p {
				p[j] = byte(i + j%251)
			}
			all = append(all, p...)
			if m, err := kept.Write(p); m != n || err != nil {
				t.Fatalf("Write = %d, %v; want %d, nil", m, err, n)
			}
			if cap(kept.kept) > 4*maxOutput {
				t.Fatalf("%d bytes are held", cap(kept.kept))
			}
		}
		if want := string(all[max(len(all)-maxOutput, 0):]); kept.String() != want {
			t.Fatal("another end is kept")
		}
	})
}

func TestTimeoutHasADefault(t *testing.T) {
	if p, err := prepare(Config{Argv: []string{"/bin/sh"}}); err != nil || p.timeout != DefaultTimeout {
		t.Errorf("timeout is %v (%v), want %v", p.timeout, err, DefaultTimeout)
	}
}
