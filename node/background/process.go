package background

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"godwit/internal/panics"
	"godwit/node"
	"godwit/storage/disk"
)

// WorkerFlag is the flag that makes "godwit background" run as a worker.
const WorkerFlag = "keeper"

// workerLockFD is the file descriptor on which a worker inherits its lock.
const workerLockFD = 3

// setup is the configuration that a worker reads from standard input.
type setup struct {
	Key         string
	Environment Environment
	Cookies     node.Cookies
	// Revived is set if the worker was started to resume existing tickets rather than by the command that wrote them.
	Revived bool
}

// Launcher configures how workers are started.
type Launcher struct {
	// Program is the path of the godwit executable.
	Program string
	// Supervised is set if the calling process waits for its workers, so they need not survive a logout.
	Supervised bool
}

// Process is a worker started by this process.
type Process struct {
	cmd    *exec.Cmd
	exited chan struct{}
	// failure is the worker's exit error. It is set before exited is closed.
	failure error
}

// Running reports whether the worker has not exited yet.
func (p *Process) Running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Err returns the worker's exit error. It returns nil if the worker is still running or was killed.
func (p *Process) Err() error {
	if p.Running() {
		return nil
	}
	return p.failure
}

// Stop sends SIGTERM to the worker and waits for it to exit.
func (p *Process) Stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	<-p.exited
}

// start starts a worker. The caller must hold the start lock and have checked that no worker with this key is running.
//
// The worker inherits its lock. If it acquired the lock itself, other commands could start more workers in the
// meantime.
func (f Folder) start(ctx context.Context, l Launcher, s setup, v Variables) (*Process, error) {
	lock, err := openLock(f.path(s.Key + workerSuffix))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := disk.Lock(lock); err != nil { // blocks only briefly, during a probe
		return nil, err
	}
	words, cgroup := outlastLogout(ctx, l.Supervised)
	words = append(words, l.Program, "background", "--"+WorkerFlag, "--data-dir", f.DataDir)
	_ = os.WriteFile(lock.Name(), cgroup, 0o600) // only needed for the logout warning
	output, err := f.openLog()
	if err != nil {
		return nil, err
	}
	defer output.Close()
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = "/" // avoid blocking an unmount
	cmd.Env = v.list()
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.ExtraFiles = []*os.File{lock}
	cmd.SysProcAttr = newSession()
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	printed := f.logSince(output)
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start background process: %w", err)
	}
	_ = errors.Join(json.NewEncoder(input).Encode(s), input.Close()) // fails only if the worker already exited
	p := &Process{cmd: cmd, exited: make(chan struct{})}
	panics.Go(ctx, func() {
		defer close(p.exited)
		err := cmd.Wait()
		if cmd.ProcessState.ExitCode() > 0 {
			p.failure = fmt.Errorf("background process failed (%w)%s", err, printed())
		}
	})
	return p, nil
}

// logSince returns a function that returns the first part of the log output written after this call.
func (f Folder) logSince(log *os.File) func() string {
	const most = 1000
	info, err := log.Stat()
	return func() string {
		if err != nil {
			return ""
		}
		text, _ := os.ReadFile(f.LogPath()) // the exit code is reported in any case
		text = text[min(int(info.Size()), len(text)):]
		return ": " + strings.Join(strings.Fields(string(text[:min(len(text), most)])), " ")
	}
}

func readSetup(r io.Reader) (s setup, err error) {
	if err := json.NewDecoder(r).Decode(&s); err != nil || s.Key == "" {
		return s, errors.New("--" + WorkerFlag + " is for internal use only")
	}
	return s, nil
}
