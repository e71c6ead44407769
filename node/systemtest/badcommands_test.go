//go:build (integration || race) && linux

package systemtest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/subprocess"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// program writes a shell script and returns its path.
func program(t *testing.T, body string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

// pipe creates a FIFO and returns its path and a function that waits until no process has it open
// for writing.
func pipe(t *testing.T) (path string, closed func() error) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		f, err := os.Open(path) // when somebody writes
		if err == nil {
			_, err = io.Copy(io.Discard, f)
			_ = f.Close()
		}
		done <- err
	}()
	return path, func() error { return <-done }
}

func TestCommandsThatAreNotConfigured(t *testing.T) {
	b := startBad(t, nil)
	b.want(errcode.Command, createCompletion, `{"completionGroup":{"exec":"show"}}`)
	b = startFromFile(t, "commands: {show: {argv: ["+program(t, "")+"]}}")
	for _, name := range []string{"none", "/bin/sh", "../sh", "./show", "show --flag", "show;id", "Show", "$(show)"} {
		b.want(errcode.Command, createCompletion, fmt.Sprintf(`{"completionGroup":{"exec":%q}}`, name))
	}
	_, err := node.New(config.Config{DataDir: t.TempDir(), Commands: map[string]subprocess.Config{"show": {Argv: []string{"bin/show"}}}})
	nodetest.WantConfigError(t, err, "commands.show.argv")
}

func TestSwappedProgram(t *testing.T) {
	mark := filepath.Join(t.TempDir(), "mark")
	safe := program(t, "echo old")
	open := program(t, "echo old")
	b := startFromFile(t, fmt.Sprintf("commands: {safe: {argv: [%s]}, open: {argv: [%s]}}", safe, open))
	err := errors.Join(os.Rename(program(t, "echo new"), safe), os.Rename(program(t, "echo x > "+mark), open), os.Chmod(open, 0o707))
	if err != nil {
		t.Fatal(err)
	}
	if got := b.fire("c1", `"exec":"safe"`); got.code() != "" || got.Output != "new\n" {
		t.Errorf("a program that was replaced: %+v", got)
	}
	if got := b.fire("c2", `"exec":"open"`); got.code() != errcode.ExecFailed || got.Task.Status != "PENDING" {
		t.Errorf("a program that others may write: %+v", got)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("the program that others may write has run")
	}
}

func TestArgumentsAndEnvironmentOfACommand(t *testing.T) {
	mark := filepath.Join(t.TempDir(), "mark")
	t.Setenv("GODWIT_API_TOKEN", "CANARY")
	t.Setenv("IFS", "CANARY")
	b := startFromFile(t, fmt.Sprintf(`commands: {show: {argv: [%s, "; touch %s", "$(touch %[2]s)", "--flag", "a\nb"], env: {REGION: eu}}}`,
		program(t, `for a in "$@"; do echo "<$a>"; done; /usr/bin/env; pwd; cat`), mark))
	got := b.fire("c", `"exec":"show","labels":{"a":"$(touch `+mark+`)\"; --flag"}`)
	out := "\n" + got.Output
	for _, want := range []string{
		"\n<; touch " + mark + ">\n<$(touch " + mark + ")>\n<--flag>\n<a\nb>\n", "\nREGION=eu\n", "\nPATH=/usr/bin:/bin\n",
		"\nGODWIT_TASK_ID=", "\nGODWIT_GROUP=", "\nGODWIT_TASK_ATTEMPT=1\n", "\n/\n", `"labels":{"a":"$(touch ` + mark + `)\"; --flag"}`,
	} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not in %s", want, out)
		}
	}
	variables := map[string]bool{}
	for line := range strings.Lines(out) {
		if name, _, found := strings.Cut(line, "="); found && !strings.HasPrefix(line, "{") {
			variables[name] = true
		}
	}
	for _, known := range []string{"REGION", "PATH", "GODWIT_TASK_ID", "GODWIT_TASK_ATTEMPT", "GODWIT_ATTENTION", "GODWIT_GROUP", "PWD", "OLDPWD", "SHLVL", "_"} { // some are the shell's
		delete(variables, known)
	}
	if len(variables) > 0 || strings.Contains(out, "CANARY") {
		t.Errorf("further variables %v in %s", variables, out)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("an argument has run")
	}
}

func TestCommandsThatMisbehave(t *testing.T) {
	endless, endlessGone := pipe(t)
	forking, forkingGone := pipe(t)
	b := startFromFile(t, fmt.Sprintf(`
commands:
  loud: {argv: [%s]}
  endless: {argv: [%s], timeout: 300ms}
  forking: {argv: [%s]}
`, program(t, "head -c 16777216 /dev/zero; printf '\\033[31m'; echo the end"),
		program(t, "exec 9>"+endless+"; sleep 1000 & sleep 1000"),
		program(t, "exec 9>"+forking+"; (sleep 1000 &) & exit 0")))
	if got := b.fire("c1", `"exec":"loud"`); got.code() != "" || len(got.Output) > 4<<10 || !strings.HasSuffix(got.Output, "\uFFFD[31mthe end\n") {
		t.Errorf("loud: %d bytes, %v", len(got.Output), got.Error)
	}
	if got := b.fire("c2", `"exec":"endless"`); got.code() != errcode.ExecTimeout || got.ExitCode != nil {
		t.Errorf("endless: %+v", got)
	}
	if got := b.fire("c3", `"exec":"forking"`); got.code() != "" || got.ExitCode == nil || *got.ExitCode != 0 {
		t.Errorf("forking: %+v", got)
	}
	// Child processes keep the FIFO open for as long as they live.
	if err := errors.Join(endlessGone(), forkingGone()); err != nil {
		t.Error(err)
	}
}

func TestCommandsOfANamespace(t *testing.T) {
	p := newParityAlone(t, func(c *config.Config) {
		c.Commands = map[string]subprocess.Config{"show": {Argv: []string{program(t, `echo "$GODWIT_TASK_NAMESPACE ${GODWIT_TASK_ID%%-*}"`)}}}
	})
	ml := p.team("ml")
	allow := func(commands ...string) {
		nodetest.Must(p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: "ml", Commands: commands}, "commands"))(p)
	}
	fire := func(id string) (first *pb.TaskAttempt) {
		nodetest.Must(ml.c.EnableCompletionGroup(p.ctx, id))(p)
		p.eventually("an attempt has ended", func() bool {
			if task, _ := ml.c.Task(p.ctx, "task_"+id); len(task.GetAttemptHistory()) > 0 {
				first = task.GetAttemptHistory()[0]
			}
			return first.GetEndTime() != nil
		})
		return first
	}
	_, err := ml.c.CreateCompletionGroup(p.ctx, &pb.CompletionGroup{Id: "a", Exec: "show"})
	p.refused(err, string(errcode.Command))
	allow("show")
	for _, id := range []string{"a", "b"} {
		nodetest.Must(ml.c.CreateCompletionGroup(p.ctx, &pb.CompletionGroup{Id: id, Exec: "show"}))(p)
	}
	if got := fire("a"); got.GetOutput() != "ml task_a\n" {
		t.Errorf("an allowed command: %v", got)
	}
	allow()
	if got := fire("b"); got.GetError().GetCode() != string(errcode.Command) || got.GetOutput() != "" {
		t.Errorf("a command that is no longer allowed: %v", got)
	}
}
