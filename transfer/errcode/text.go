package errcode

import (
	"cmp"
	"strings"

	"godwit/internal/lazyregexp"
)

// Records have no fields for the reason and the advice of an error, and released versions read both
// from its text. This file writes that text, and is the only one that takes it apart.

const (
	// adviceMark stands between what has happened and what to do.
	adviceMark = "; "
	// sourceMark begins the message of an error that could be mistaken for one of the destination.
	sourceMark = "source: "
	// recordOp begins the operation of an error whose reason concerns a record.
	recordOp = "read the record of "
)

// UnservedText is part of the message of an error with the reason [RecordUnserved].
const UnservedText = "the state store serves other records, but not this one"

// Operation returns the operation as logs and records have it, which also stands for the reason.
func (e *Error) Operation() string {
	if e.Reason.ConcernsRecord() {
		return recordOp + e.Noun
	}
	return cmp.Or(string(e.Reason), e.Op)
}

// FromStored returns an error that was read from a record or a page, with its reason. The field Op of stored
// has what [Error.Operation] has returned.
func FromStored(stored Error) *Error {
	e := stored
	switch reason := Reason(stored.Op); reason {
	case AtSource, PathTaken, InTheWay, Misnamed, Lapsed, MaybeLapsed, NoRoute, Unproved, PasswordRefused, AtJumpHost, UnknownHost:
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

// HasAdvice reports whether a message says what to do: "what happened; what to do".
func HasAdvice(message string) bool { return WithoutAdvice(message) != message }

// WithoutAdvice returns the part of a message that says what has happened.
func WithoutAdvice(message string) string {
	for _, at := range semicolon().FindAllStringIndex(message, -1) {
		if message[at[0]:at[1]] == adviceMark {
			return message[:at[0]]
		}
	}
	return message
}

// semicolon matches adviceMark, together with the next word if that continues a name such as "Smith; Jones.txt"
// or "a; b.txt". No advice begins with a capitalized word, a word that is not ASCII, or a file name.
var semicolon = lazyregexp.New(adviceMark + `([A-Z][a-z]{2}|\w*[^[:ascii:]]|[\w-]+[./]\w)?`)

// WithoutNames removes the elements of paths from a message if [HasAdvice] could mistake them for advice.
func WithoutNames(message string, paths ...string) string {
	for name := range strings.SplitSeq(strings.Join(paths, "/"), "/") {
		if strings.Contains(name, adviceMark) {
			message = strings.ReplaceAll(message, name, "")
		}
	}
	return message
}

// AboutSource returns a message that says that it concerns the source.
func AboutSource(message string) string { return sourceMark + message }

// IsAboutSource reports whether a message comes from [AboutSource].
func IsAboutSource(message string) bool { return strings.HasPrefix(message, sourceMark) }
