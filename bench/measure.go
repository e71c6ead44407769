package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"godwit/internal/cloudtest"
)

// sample holds the measurements of one run of a command.
type sample struct {
	wall time.Duration
	// cpu is the user and system time of the process and of the children that it waited for.
	cpu time.Duration
	// rss is the peak resident memory of the largest of these processes, in bytes.
	rss int64
	// counted is the value of the benchmark's server-side counter for this run.
	counted int64
	// figures holds the benchmark's custom metrics, if any. If it is set, the other fields are unused.
	figures []figure
}

// command is a process to run, with its program, arguments and additional environment variables.
type command struct {
	argv []string
	env  []string
	dir  string
}

// errTail is the number of trailing output bytes shown when a command fails.
const errTail = 500

// measure runs a command to completion. If the command fails or times out, the error includes the
// end of its output.
func measure(ctx context.Context, c command) (sample, error) {
	var output tail
	cmd := c.prepare(ctx, &output)
	started := time.Now()
	err := cmd.Run()
	s := sample{wall: time.Since(started)}
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", c.argv[0], errors.Join(err, context.Cause(ctx)), output.String())
	}
	if cmd.ProcessState == nil {
		return s, err
	}
	s.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	if usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage); ok {
		s.rss = usage.Maxrss << 10 // Linux reports KiB
	}
	return s, err
}

// measureUntil is like measure, but kills the command when await returns nil. The command's exit status matters only if
// await fails. await must check its condition once even if its context is already done.
func measureUntil(ctx context.Context, c command, await func(context.Context) error) (sample, error) {
	ctx, stop := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		_ = await(ctx) // await is called again below
		stop()
	})
	took, err := measure(ctx, c)
	stop()
	waiting.Wait()
	if await(ctx) == nil {
		return took, nil
	}
	return took, err
}

// prepare creates the command in its own process group, so that it can be killed with all its
// children.
func (c command) prepare(ctx context.Context, output io.Writer) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	cmd.Env = cloudtest.Environ(os.Environ(), c.env...)
	cmd.Dir = c.dir
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return killGroup(cmd) }
	return cmd
}

// killGroup sends SIGKILL to a process and its children.
func killGroup(cmd *exec.Cmd) error {
	err := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}

// tail keeps the last bytes written to it.
type tail struct{ kept []byte }

// Write implements io.Writer.
func (t *tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	if over := len(t.kept) - errTail; over > 0 {
		t.kept = append(t.kept[:0], t.kept[over:]...)
	}
	return len(p), nil
}

// String returns the kept bytes on one line.
func (t *tail) String() string { return strings.Join(strings.Fields(string(t.kept)), " ") }
