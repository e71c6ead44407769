package errcode

import (
	"cmp"
	"strings"

	"godwit/internal/lazyregexp"
)

// Stored records have no separate fields for an error's reason and hint, so both are part of the error text. This file
// formats that text and is the only place that parses it.

const (
	// adviceMark separates an error's description from its hint.
	adviceMark = "; "
	// sourceMark prefixes the message of a source error that could be mistaken for a destination error.
	sourceMark = "source: "
	// recordOp is the prefix of the operation name for errors about loading a record.
	recordOp = "read the record of "
)

// UnservedText appears in the message of every [RecordUnserved] error.
const UnservedText = "the state store serves other records, but not this one"

// Operation returns the operation as written to logs and records, where it also encodes the reason.
func (e *Error) Operation() string {
	if e.Reason.ConcernsRecord() {
		return recordOp + e.Noun
	}
	return cmp.Or(string(e.Reason), e.Op)
}

// FromStored restores the Reason of an error that was read from storage. stored.Op must hold the value returned by
// [Error.Operation].
func FromStored(stored Error) *Error {
	e := stored
	switch reason := Reason(stored.Op); reason {
	case AtSource, PathTaken, InTheWay, Misnamed, Lapsed, MaybeLapsed, WrongClock, NoRoute, Unproved, PasswordRefused, AtJumpHost, UnknownHost:
		e.Op = ""
		e.Reason = reason
	}
	if noun, found := strings.CutPrefix(stored.Op, recordOp); found {
		e.Op = ""
		e.Noun = noun
		e.Reason = RecordUnreadable
		if strings.Contains(stored.Message, UnservedText) {
			e.Reason = RecordUnserved
		}
	}
	return &e
}

// HasAdvice reports whether a message includes a hint, as in "what happened; what to do".
func HasAdvice(message string) bool { return WithoutAdvice(message) != message }

// WithoutAdvice returns the message without its hint.
func WithoutAdvice(message string) string {
	for _, at := range semicolon().FindAllStringIndex(message, -1) {
		if message[at[0]:at[1]] == adviceMark {
			return message[:at[0]]
		}
	}
	return message
}

// CutAdvice returns a message without its hint, and the hint or "".
func CutAdvice(message string) (description, hint string) {
	description = WithoutAdvice(message)
	return description, strings.TrimPrefix(message[len(description):], adviceMark)
}

// semicolon matches adviceMark. It also captures the start of the next word if the semicolon appears to be part of a
// file name, as in "Smith; Jones.txt" or "a; b.txt". This works because a hint never starts with a capitalized word, a
// non-ASCII word or a file name.
var semicolon = lazyregexp.New(adviceMark + `([A-Z][a-z]{2}|\w*[^[:ascii:]]|[\w-]+[./]\w)?`)

// WithoutNames removes from message any path elements that contain "; ", which [HasAdvice] could mistake for the start
// of a hint.
func WithoutNames(message string, paths ...string) string {
	for name := range strings.SplitSeq(strings.Join(paths, "/"), "/") {
		if strings.Contains(name, adviceMark) {
			message = strings.ReplaceAll(message, name, "")
		}
	}
	return message
}

// AboutSource adds a prefix to message that marks it as a source error.
func AboutSource(message string) string { return sourceMark + message }

// IsAboutSource reports whether a message comes from [AboutSource].
func IsAboutSource(message string) bool { return strings.HasPrefix(message, sourceMark) }
