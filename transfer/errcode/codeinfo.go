package errcode

import "slices"

// Info describes a code.
type Info struct {
	Code  Code
	Class Class
	// WebStatus is the code's name in the Windows WebErrorStatus enumeration. An error's HTTP status may map to a more
	// specific name.
	WebStatus string
	// Exit is the exit code of a command that fails with this error.
	Exit int
	// HTTP is the status with which the API responds.
	HTTP int
	// Advice is the hint shown to the user after a permanent failure. It must apply to every error with this code; see
	// [Code.AdviceFor].
	Advice string
}

// Codes returns the descriptions of all codes, in declaration order.
func Codes() []Info { return slices.Clone(codeTable[:]) }

// Info returns the description of a code. An unknown code may come from a newer version; it gets
// the description of internal.error, but keeps its own name.
func (c Code) Info() Info {
	if i := slices.IndexFunc(codeTable[:], func(r Info) bool { return r.Code == c }); i >= 0 {
		return codeTable[i]
	}
	info := Internal.Info()
	info.Code = c
	return info
}

// AdviceFor returns the hint to print below an error message with this code, or "" if there is none. It returns "" if
// the message already contains its own hint after a semicolon. There is also no hint for invalid requests, whose
// messages explain the problem, or for http.status, which has too many possible causes.
func (c Code) AdviceFor(message string) string {
	if info := c.Info(); info.Exit != exitUsage && c != Status && !HasAdvice(message) {
		return info.Advice
	}
	return ""
}

// Class returns the code's retry class.
func (c Code) Class() Class { return c.Info().Class }

// Retryable reports whether the same request may succeed later.
func (c Code) Retryable() bool { return c.Class().temporary() }

// String returns the name that the documentation uses for the class.
func (c Class) String() string {
	switch c {
	case Permanent:
		return "permanent"
	case Transient:
		return "transient"
	case Restart:
		return "restart"
	case Refused:
		return "refused"
	}
	return "unknown"
}

// Invalid returns the error for an invalid field.
func Invalid(code Code, field, format string, args ...any) *Error {
	e := FieldErrorf(code, field, format, args...)
	e.Op = "validate"
	return e
}

// FieldErrorf is like [Errorf], for an error about a field of a request.
func FieldErrorf(code Code, field, format string, args ...any) *Error {
	e := Errorf(code, format, args...)
	e.Field = field
	return e
}
