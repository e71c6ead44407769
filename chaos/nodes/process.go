package nodes

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"godwit/internal/cloudtest"
)

// Build compiles the godwit command of this module into a folder and returns the binary's path.
// args are additional arguments for go build. The environment is unchanged, so that the build cache
// from compiling the tests is reused.
func Build(ctx context.Context, folder string, args ...string) (string, error) {
	bin := filepath.Join(folder, "godwit")
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-ldflags=-w", "-o", bin}, args, []string{"godwit/cmd/godwit"})...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build godwit: %w\n%s", err, out)
	}
	return bin, nil
}

// Process is a running godwit process. Its methods are safe for concurrent use.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error // valid once done is closed

	stdout, stderr output
}

// output collects what a process prints. Its zero value is ready to use.
type output struct {
	mu  sync.Mutex
	buf bytes.Buffer // guarded by mu
	// grown is closed at the next write. It is nil while there is no waiter, and is guarded by mu.
	grown chan struct{}
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.grown != nil {
		close(o.grown)
		o.grown = nil
	}
	return o.buf.Write(p)
}

// find returns the output so far. If the output does not contain want, it also returns a channel that is closed on the
// next write.
func (o *output) find(want string) (text string, more <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	text = o.buf.String()
	if strings.Contains(text, want) {
		return text, nil
	}
	if o.grown == nil {
		o.grown = make(chan struct{})
	}
	return text, o.grown
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.String()
}

// Start runs a command in its own process group, with additional environment variables. On Linux
// the command is killed when this process ends for any reason.
func Start(bin string, args, env []string) (*Process, error) {
	p := &Process{cmd: exec.Command(bin, args...), done: make(chan struct{})}
	p.cmd.Stdout = &p.stdout
	p.cmd.Stderr = &p.stderr
	return p, p.start(env)
}

// StartTo is like Start, but writes the output to a file instead of collecting it.
func StartTo(file *os.File, bin string, args, env []string) (*Process, error) {
	p := &Process{cmd: exec.Command(bin, args...), done: make(chan struct{})}
	p.cmd.Stdout = file
	p.cmd.Stderr = file
	return p, p.start(env)
}

func (p *Process) start(env []string) error {
	p.cmd.Env = cloudtest.Environ(os.Environ(), env...)
	p.cmd.SysProcAttr = attributes()
	if err := p.cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", p.cmd.Path, err)
	}
	go func() {
		p.err = p.cmd.Wait()
		close(p.done)
	}()
	return nil
}

// Kill stops the process abruptly, like a power failure, and waits until it exits.
func (p *Process) Kill() {
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // it may have exited already
	<-p.done
}

// Signal sends a signal to the process.
func (p *Process) Signal(sig os.Signal) error { return p.cmd.Process.Signal(sig) }

// Wait returns the exit code, which is -1 if a signal killed the process, or ctx's error.
func (p *Process) Wait(ctx context.Context) (int, error) {
	select {
	case <-p.done:
		return p.cmd.ProcessState.ExitCode(), nil
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// AwaitStdout waits until the process prints want. It fails if the process exits or ctx is done first.
func (p *Process) AwaitStdout(ctx context.Context, want string) error {
	return p.await(ctx, &p.stdout, want)
}

// AwaitStderr is like AwaitStdout, but for standard error.
func (p *Process) AwaitStderr(ctx context.Context, want string) error {
	return p.await(ctx, &p.stderr, want)
}

func (p *Process) await(ctx context.Context, o *output, want string) error {
	for {
		text, more := o.find(want)
		if more == nil {
			return nil
		}
		select {
		case <-more:
		case <-p.done:
			// Check once more, since the text may have been printed just before the process exited. All output is
			// collected by now.
			if text, more = o.find(want); more == nil {
				return nil
			}
			return fmt.Errorf("wait for %q: the process ended with exit code %d\n%s%s",
				want, p.cmd.ProcessState.ExitCode(), text, p.Stderr())
		case <-ctx.Done():
			return fmt.Errorf("wait for %q: %w\n%s", want, context.Cause(ctx), text)
		}
	}
}

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Ended reports whether the process has exited.
func (p *Process) Ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// CPU returns the CPU time used by a process that has exited.
func (p *Process) CPU() time.Duration {
	return p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
}

// Stdout returns the standard output so far.
func (p *Process) Stdout() string { return p.stdout.String() }

// Stderr returns the standard error output so far.
func (p *Process) Stderr() string { return p.stderr.String() }
