package subprocess

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"godwit/internal/panics"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	// killAfter is the time between SIGTERM and SIGKILL.
	killAfter = 5 * time.Second
	// searchPath is the PATH that commands run with.
	searchPath = "/usr/bin:/bin"
)

// Request describes one run of a command.
type Request struct {
	// Name is the name of the command.
	Name string
	// Task and Attempt identify the run; Input is its standard input.
	Task    string
	Attempt int
	// Group is the id of the task's completion group, or "".
	Group string
	// Attention is the error code that explains why the job needs attention, or "".
	Attention errcode.Code
	Input     io.Reader
}

// Result is the outcome of a run.
type Result struct {
	// Exit is the exit code of a command that exited on its own.
	Exit    int
	HasExit bool
	// Output holds up to the last 64 KiB of the combined standard output and standard error. It may contain binary
	// data.
	Output string
	// Err is nil if the command exited with status 0. Otherwise its code is exec.unknown, exec.failed or exec.timeout.
	// If ctx was canceled or expired, Err wraps the context's error.
	Err *errcode.Error
}

// Run runs a command to completion. It returns only after the command's process group is gone.
func (r *Runner) Run(ctx context.Context, req Request) Result {
	p, known := r.commands[req.Name]
	switch {
	case !known:
		return Result{Err: failure(errcode.Command, req.Name, "command is not configured on this node")}
	case ctx.Err() != nil:
		return Result{Err: canceled(req.Name, ctx.Err())}
	}
	path, unsafe := p.findProgram()
	if unsafe != nil {
		return Result{Err: failure(errcode.ExecFailed, req.Name, unsafe.Message)}
	}
	timed, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	// Keep this thread alive while the command runs, because the kernel kills the command when the thread that started
	// it exits.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var out tail
	cmd := p.command(path, req, &out)
	cmd.WaitDelay = r.grace // processes outside the group may keep its output open
	if err := cmd.Start(); err != nil {
		e := failure(errcode.ExecFailed, req.Name, "failed to start command")
		e.Err = err
		return Result{Err: e}
	}
	done := watchSession(cmd.Process.Pid)
	exitedItself := supervise(timed, cmd.Process.Pid, r.grace)
	done(exitedItself) // a command that exits may leave another group running on purpose
	// Ignore the error from Wait, because ProcessState has the same information. Wait also fails if a process outside
	// the group keeps the output open, but that is not a failure of the command.
	_ = cmd.Wait()
	res := Result{Output: out.String()}
	switch {
	case exitedItself:
		res.setExit(req.Name, cmd.ProcessState.Sys())
	case ctx.Err() != nil:
		res.Err = canceled(req.Name, ctx.Err())
	default:
		res.Err = failure(errcode.ExecTimeout, req.Name, "command was killed after "+p.timeout.String())
	}
	return res
}

func (p prepared) command(path string, req Request, out *tail) *exec.Cmd {
	ns, id := namespace.Split(req.Task)
	env := append(slices.Clone(p.env), "PATH="+searchPath, "GODWIT_TASK_ID="+id, "GODWIT_TASK_ATTEMPT="+strconv.Itoa(req.Attempt))
	env = append(env, "GODWIT_ATTENTION="+string(req.Attention))
	if req.Group != "" {
		env = append(env, "GODWIT_GROUP="+namespace.Plain(req.Group))
	}
	if ns != namespace.Default {
		env = append(env, "GODWIT_TASK_NAMESPACE="+ns)
	}
	return &exec.Cmd{
		Path:        path,
		Args:        p.argv,
		Dir:         "/",
		Env:         env,
		Stdin:       req.Input,
		Stdout:      out,
		Stderr:      out,
		SysProcAttr: attributes(),
	}
}

// supervise waits for a process group's leader to exit and kills the rest of the group. It reports whether the leader
// exited before ctx was done. The leader is not reaped, so that its process ID cannot be reused.
func supervise(ctx context.Context, leader int, grace time.Duration) (exitedItself bool) {
	exited := make(chan struct{})
	panics.Go(ctx, func() {
		defer close(exited)
		awaitExit(leader)
	})
	select {
	case <-exited:
		exitedItself = true
	case <-ctx.Done():
		signalGroup(leader, syscall.SIGTERM)
		select {
		case <-exited:
		case <-time.After(grace):
		}
	}
	signalGroup(leader, syscall.SIGKILL)
	<-exited
	return exitedItself
}

// setExit sets the result of a command that exited on its own.
func (r *Result) setExit(name string, state any) {
	status, ok := state.(syscall.WaitStatus)
	switch {
	case ok && status.Exited():
		r.Exit = status.ExitStatus()
		r.HasExit = true
		if r.Exit != 0 {
			r.Err = failure(errcode.ExecFailed, name, fmt.Sprintf("command exited with code %d", r.Exit))
		}
	case ok && status.Signaled():
		r.Err = failure(errcode.ExecFailed, name, fmt.Sprintf("command was killed by signal %d", status.Signal()))
	default:
		r.Err = failure(errcode.ExecFailed, name, "command exit status is unknown")
	}
}

func canceled(name string, cause error) *errcode.Error {
	e := failure(errcode.ExecFailed, name, "command was killed because the node is shutting down")
	e.Err = cause
	return e
}

func failure(code errcode.Code, name, message string) *errcode.Error {
	return &errcode.Error{Code: code, Op: "run", Subject: name, Message: message}
}
