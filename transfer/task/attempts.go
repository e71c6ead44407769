package task

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"godwit/transfer/chars"
)

// append adds an attempt to the history.
func (m *machine) append(a Attempt) {
	m.History = append(slices.Clone(m.History), a)
	m.History = m.History[max(len(m.History)-maxHistory, 0):]
}

// recordOutcome adds the outcome of an attempt to the history. It replaces the entry for the start
// of the attempt, if there is one.
func (m *machine) recordOutcome(a Attempt) {
	a.Output = cutOutput(a.Output, m.Spec.Kind == Exec)
	if a.End.IsZero() {
		a.End = m.c.Now
	}
	if n := len(m.History); n > 0 && m.History[n-1].End.IsZero() {
		begun := m.History[n-1]
		a.Start = begun.Start
		a.Node = begun.Node
		m.History = m.History[:n-1]
	}
	m.append(a)
}

// cutOutput truncates output, keeping either its end or its beginning, and replaces control
// characters and invalid UTF-8.
func cutOutput(s string, end bool) string {
	// Truncate before sanitizing, because each invalid byte expands to a three-byte replacement character.
	if end {
		s = s[max(len(s)-maxOutput, 0):]
	} else {
		s = s[:min(len(s), maxOutput)]
	}
	s = strings.Map(func(r rune) rune {
		isLayout := r == '\n' || r == '\t'
		isControl := unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
		if isControl && !isLayout {
			return utf8.RuneError
		}
		return r
	}, s)
	if len(s) <= maxOutput {
		return s
	}
	if end {
		s = s[len(s)-maxOutput:]
		for !utf8.RuneStart(s[0]) {
			s = s[1:]
		}
		return s
	}
	return chars.Cut(s, maxOutput)
}
