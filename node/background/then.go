package background

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
)

// thenWrapper is a script that runs the shell command in $1 and writes its exit code to file descriptor 3, which is a
// locked file. The descriptor is closed for the command itself, because any background process it left running would
// keep holding the lock.
const thenWrapper = `/bin/sh -c "$1" 3>&-; echo $? >&3`

// shutdownGrace is how long a worker waits for its own shutdown signal after its shell command was killed.
const shutdownGrace = time.Second

// ErrReplaced is returned if a repeated command replaced the ticket.
var ErrReplaced = errors.New("job was replaced by a newer command")

// ThenError reports that a shell command failed or could not start. The command is not retried.
type ThenError struct{ Reason string }

func (e *ThenError) Error() string { return "shell command " + e.Reason }

// ThenName returns the user-facing name of the ticket's shell command.
func (t *Ticket) ThenName() string {
	if t.Group != nil {
		return "command for group " + t.Group.ID
	}
	return "--then command"
}

// BeganThen reports whether a ticket's shell command was started.
func (f Folder) BeganThen(t *Ticket) bool {
	_, err := os.Stat(f.thenPath(t.Name))
	return err == nil
}

// RanThen is like [Folder.BeganThen], but returns false if the shell could not find or execute the program.
func (f Folder) RanThen(t *Ticket) bool {
	code := firstLine(f.thenPath(t.Name))
	executable := code != "126" && code != "127"
	return f.BeganThen(t) && executable
}

// Outcome is the result of a ticket's jobs, as passed to its shell command.
type Outcome struct {
	// Status and Attention are the values of GODWIT_STATUS and GODWIT_ATTENTION.
	Status, Attention string
	// Event is passed on standard input.
	Event []byte
	// Announce tells the user that the jobs have finished. It is called once per ticket, before the shell command
	// starts, because that command may open a window and keep running.
	Announce func()
}

// RunThen runs a ticket's shell command, unless it already ran. If ctx is done first, the command keeps running.
//
// The command also keeps running if the worker is killed. The next worker then waits for the lock and reads the exit
// code instead of running the command again. The exit code is missing only if the command itself was interrupted.
func (k *Worker) RunThen(ctx context.Context, t *Ticket, outcome Outcome) error {
	if !k.exists(t.Name) {
		return ErrReplaced
	}
	first := !k.BeganThen(t)
	result, err := awaitLock(ctx, k.thenPath(t.Name))
	if err != nil {
		return err
	}
	defer result.Close() // the wrapper may still need the lock
	if first && outcome.Announce != nil {
		outcome.Announce()
	}
	code, err := exitCode(result)
	if err == nil && code == "" {
		if err = k.runShell(ctx, t, outcome, result); err == nil {
			code, err = exitCode(result)
		}
	}
	if err != nil || code == "0" {
		return err
	}
	return &ThenError{"exited with code " + code}
}

func exitCode(result *os.File) (string, error) {
	text, err := io.ReadAll(io.NewSectionReader(result, 0, 16))
	return strings.TrimSpace(string(text)), err
}

func (k *Worker) runShell(ctx context.Context, t *Ticket, outcome Outcome, result *os.File) error {
	input, err := k.unnamedFile(outcome.Event) // a pipe would break when the worker exits
	if err != nil {
		return err
	}
	defer input.Close()
	cmd := exec.Command("/bin/sh", "-c", thenWrapper, "sh", t.Then)
	cmd.Dir = t.Dir
	cmd.Env = append(cmd.Environ(), "GODWIT_STATUS="+outcome.Status, "GODWIT_ATTENTION="+outcome.Attention, "GODWIT_TASK_ID="+t.ID)
	cmd.Stdin = input
	cmd.Stdout = os.Stderr
	cmd.Stderr = os.Stderr
	cmd.ExtraFiles = []*os.File{result}
	cmd.SysProcAttr = newSession()
	if _, err := os.Stat(t.Dir); err != nil && t.Group != nil {
		cmd.Dir = "/" // the program may have run in a temporary folder and use only absolute paths
	} else if err != nil {
		return &ThenError{fmt.Sprintf("failed to start in its working folder: %v", err)}
	}
	if err := cmd.Start(); errors.Is(err, syscall.EAGAIN) {
		return err
	} else if err != nil {
		return &ThenError{fmt.Sprintf("failed to start: %v", err)}
	}
	select {
	case err := <-panics.Start(ctx, cmd.Wait):
		// If the wrapper script was killed, wait briefly to see whether the worker is signaled too. That indicates a
		// system shutdown, and the command must run again after the reboot. Otherwise the command may have killed its
		// own process group, and must not be rerun because it would do so again.
		if err == nil || retry.Sleep(ctx, shutdownGrace) != nil {
			return context.Cause(ctx)
		}
		return &ThenError{"terminated without an exit code: " + err.Error()}
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (f Folder) unnamedFile(content []byte) (*os.File, error) {
	file, err := os.CreateTemp(f.path(), "draft-")
	if err != nil {
		return nil, err
	}
	if err = os.Remove(file.Name()); err == nil {
		_, err = file.WriteAt(content, 0)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
