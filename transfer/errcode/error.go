package errcode

import (
	"errors"
	"fmt"
	"time"
)

// Error is a user-facing error with a stable code. [Code.Class] alone determines whether it is retried.
type Error struct {
	Code   Code
	Reason Reason
	// Op is the operation that failed, and Subject is what it operated on, such as a host, a path or a field value.
	// Neither contains secrets. Op is only for logging and must not affect control flow.
	Op, Subject string
	// Noun is the type of record that Subject names, such as "transfer". It is set only for errors about loading a
	// record.
	Noun string
	// Field is the request field concerned, for validation errors.
	Field string
	// Message describes the error. A case-specific hint may follow after a semicolon.
	Message string
	// Status is the HTTP status that caused the error, or 0.
	Status int
	// RetryAfter is how long the server asked to wait, or 0.
	RetryAfter time.Duration
	// Err is the cause; its text is not shown to users.
	Err error
}

func (e *Error) Error() string {
	s := string(e.Code)
	if op := e.Operation(); op != "" {
		s += ": " + op
	}
	if e.Subject != "" {
		s += " " + e.Subject
	}
	if e.Message != "" {
		s += ": " + e.Message
	}
	return s
}

// Text returns the error for users, without the operation: "message [code]".
func (e *Error) Text() string {
	if e.Message == "" {
		return e.Error()
	}
	return e.Message + " [" + string(e.Code) + "]"
}

// Attribute sets e's operation to op. It clears e.Reason, which described the previous operation, unless the reason is
// exposed by the API or is needed to decide whether to keep retrying during an outage.
func (e *Error) Attribute(op string) {
	e.Op = op
	ofOutage := e.Reason.ConcernsLogin() || e.Reason == Unproved || e.Reason == NoRoute
	if !ofOutage && !e.Reason.Public() {
		e.Reason = ""
	}
}

// HasCode reports whether e, which may be nil, has the given code. Unlike [Has], it ignores the cause.
func (e *Error) HasCode(code Code) bool { return e != nil && e.Code == code }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is an *Error with the same code.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

// Errorf returns an Error with a formatted message.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Has reports whether err is or wraps an Error with the given code.
func Has(err error, code Code) bool { return err != nil && errors.Is(err, &Error{Code: code}) }
