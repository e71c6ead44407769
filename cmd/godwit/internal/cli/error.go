package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Codes of failures that only the command line has.
const (
	CodeUsage       = "usage.invalid"
	CodeUnreadable  = "file.unreadable"
	CodeFileExists  = "file.exists"
	CodeUnwritable  = "file.unwritable"
	CodeSomeFailed  = "transfer.some_failed"
	CodeTimedOut    = "wait.timeout"
	CodeInterrupted = "wait.interrupted"

	// CodeNotAsked is the warning that a download was complete already, and that its source may have changed since.
	CodeNotAsked = "source.not_asked"

	// Errors of a state store or a copy of one.
	CodeStateDamaged  = "state.damaged"
	CodeStateCopy     = "state.copy_invalid"
	CodeStateNotEmpty = "state.not_empty"
	CodeStateInUse    = "state.in_use"
	CodeStateMissing  = "state.not_found"

	// CodeDoctor says that a configuration is unsafe.
	CodeDoctor = "doctor.unsafe"
	// CodeDemo says that the demo failed.
	CodeDemo = "demo.failed"
)

// Error is an error made by a command itself.
type Error struct {
	Code    string
	Message string
	// Advice tells the user what to do. If it is "", the advice for the code applies.
	Advice string
	Err    error
}

func (f *Error) Error() string { return f.Message }
func (f *Error) Unwrap() error { return f.Err }

// Usagef returns the error of an invalid command line.
func Usagef(format string, args ...any) error {
	return &Error{Code: CodeUsage, Message: fmt.Sprintf(format, args...)}
}

// Unreadable returns the error for an unreadable file, with the flag that named the file.
func Unreadable(flag string, err error) error {
	name := "file"
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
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
