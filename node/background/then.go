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

// thenWrapper runs the shell command in $1, and writes its exit code to descriptor 3. It holds the lock of that file,
// which the command itself does not get: a program that the command leaves running would keep it.
const thenWrapper = `/bin/sh -c "$1" 3>&-; echo $? >&3`

// shutdownGrace is how long after a shell command a worker may get the signal of the same shutdown.
const shutdownGrace = time.Second

// ErrReplaced reports that a repeated command has written another ticket in place of this one.
var ErrReplaced = errors.New("job was replaced by a newer command")

// ThenError reports that a shell command has failed, or could not start. It is not run again.
type ThenError struct{ Reason string }

func (e *ThenError) Error() string { return "shell command " + e.Reason }

// ThenName returns what users call the shell command of a ticket.
func (t *Ticket) ThenName() string {
	if t.Group != nil {
		return "command for group " + t.Group.ID
	}
	return "--then command"
}

// BeganThen reports whether the shell command of a ticket has been started.
func (f Folder) BeganThen(t *Ticket) bool {
	_, err := os.Stat(f.thenPath(t.Name))
	return err == nil
}

// RanThen is like [Folder.BeganThen], but returns false if the shell has not found the program or could not execute it.
func (f Folder) RanThen(t *Ticket) bool {
	code := firstLine(f.thenPath(t.Name))
	return f.BeganThen(t) && code != "126" && code != "127"
}

// Outcome is what a shell command learns about the work of its ticket.
type Outcome struct {
	// Status and Attention are the values of GODWIT_STATUS and GODWIT_ATTENTION.
	Status, Attention string
	// Event is the standard input.
	Event []byte
	// Announce is called once for a ticket, before its shell command, which may be a window that stays open.
	Announce func()
}

// RunThen runs the shell command of a ticket, unless it has run before. If ctx
// ends first, the command continues.
//
// The command also continues if the worker is killed. The next worker then waits for the lock, finds the exit code,
// and does not run the command twice. Only if the command itself was cut off is the file empty.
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
	input, err := k.unnamedFile(outcome.Event) // a pipe would be cut off by the end of the worker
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
		cmd.Dir = "/" // a program may have been started in a temporary folder, and need only absolute paths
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
		// At a shutdown the wrapper and the worker get their signals in any order, and the command must run again
		// after the reboot. A command that has killed its own process group must not, because it would do so again.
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
