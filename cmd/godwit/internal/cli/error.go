package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Error codes specific to the command line.
const (
	CodeUsage       = "usage.invalid"
	CodeUnreadable  = "file.unreadable"
	CodeFileExists  = "file.exists"
	CodeUnwritable  = "file.unwritable"
	CodeSomeFailed  = "transfer.some_failed"
	CodeTimedOut    = "wait.timeout"
	CodeInterrupted = "wait.interrupted"

	// Error codes for state stores and their backups.
	CodeStateDamaged  = "state.damaged"
	CodeStateCopy     = "state.copy_invalid"
	CodeStateNotEmpty = "state.not_empty"
	CodeStateInUse    = "state.in_use"
	CodeStateMissing  = "state.not_found"

	// CodeDoctor indicates an unsafe configuration.
	CodeDoctor = "doctor.unsafe"
	// CodeDemo indicates that the demo failed.
	CodeDemo = "demo.failed"
)

// Error is an error that originates in a command.
type Error struct {
	Code    string
	Message string
	// Advice tells the user what to do. If it is empty, the default hint for Code is used.
	Advice string
	// Command, if not nil, is the subcommand with which Advice ends; see [App.CommandLine].
	Command []string
	Err     error
}

func (f *Error) Error() string { return f.Message }
func (f *Error) Unwrap() error { return f.Err }

// Usagef returns a formatted usage error.
func Usagef(format string, args ...any) error {
	return &Error{Code: CodeUsage, Message: fmt.Sprintf(format, args...)}
}

// Unreadable returns an error for a file that cannot be read. flag is the flag that specified the file.
func Unreadable(flag string, err error) error {
	name := "file"
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		name = Printable(path.Path)
	}
	return &Error{
		Code:    CodeUnreadable,
		Message: fmt.Sprintf("%s: cannot read %s: %s", flag, name, Reason(err)),
		Err:     err,
	}
}

// Reason returns the text of a system error without the operation and the path.
func Reason(err error) string {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		err = path.Err
	}
	return err.Error()
}
