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

// WorkerFlag makes the command "godwit background" a worker.
const WorkerFlag = "keeper"

// workerLockFD is the descriptor at which a worker finds its lock.
const workerLockFD = 3

// setup is what a worker reads from its standard input.
type setup struct {
	Key         string
	Environment Environment
	Cookies     node.Cookies
	// Revived reports that the command that wrote the tickets has not started this worker.
	Revived bool
}

// Launcher says how workers are started.
type Launcher struct {
	// Program is the path of a godwit program.
	Program string
	// Supervised reports that the calling process waits for its workers, so they need not outlast its login.
	Supervised bool
}

// Process is a worker that this process has started.
type Process struct {
	cmd    *exec.Cmd
	exited chan struct{}
	// failure is set before exited is closed.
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

// Err returns the error with which the worker has exited. A worker that runs or was killed has none.
func (p *Process) Err() error {
	if p.Running() {
		return nil
	}
	return p.failure
}

// Stop asks the worker to stop its work, and waits until it has exited.
func (p *Process) Stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	<-p.exited
}

// start starts a worker. The caller holds the start lock, and has seen that no worker with this key runs.
//
// The worker inherits its lock. If it took the lock itself, other commands would start more workers meanwhile.
func (f Folder) start(ctx context.Context, l Launcher, s setup, v Variables) (*Process, error) {
	lock, err := openLock(f.path(s.Key + workerSuffix))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := disk.Lock(lock); err != nil { // it waits only for probes
		return nil, err
	}
	words, cgroup := outlastLogout(ctx, l.Supervised)
	words = append(words, l.Program, "background", "--"+WorkerFlag, "--data-dir", f.DataDir)
	_ = os.WriteFile(lock.Name(), cgroup, 0o600) // only a warning is lost
	output, err := f.openLog()
	if err != nil {
		return nil, err
	}
	defer output.Close()
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = "/" // any other folder could not be unmounted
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
	_ = errors.Join(json.NewEncoder(input).Encode(s), input.Close()) // a worker that has not read this has exited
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

// logSince returns a function that returns the beginning of what is added to the log from now on.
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
