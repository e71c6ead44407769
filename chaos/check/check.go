// Package check defines godwit's guarantees and verifies them against the history of a chaos run.
//
// Each guarantee is an entry in [All] with a function that checks a history. If the history does not
// contain the events needed for a check, the result is "not judged" rather than "held". The package
// reads only the history and never contacts a cluster.
package check

import (
	"fmt"
	"time"

	"godwit/chaos/history"
)

// Check is a guarantee and the function that verifies it.
type Check struct {
	// ID starts with "S" for a safety property (something must never happen) and with "L" for a liveness property
	// (something must eventually happen).
	ID string
	// Promise states the guarantee in one sentence.
	Promise string
	judge   func(*view) Result
}

// Result holds the scope of a check and the violations that it found.
type Result struct {
	// Judged describes the checked items, or is "" if there were none.
	Judged     string
	Violations []Violation
}

// Violation describes one breach of a guarantee.
type Violation struct {
	// At is the time of the violation.
	At time.Duration
	// Subject is the affected record, transfer, group or node.
	Subject string
	// Text is a human-readable description.
	Text string
}

func (v Violation) String() string { return v.Subject + ": " + v.Text }

func (r *Result) violate(at time.Duration, subject, format string, args ...any) {
	r.Violations = append(r.Violations, Violation{At: at, Subject: subject, Text: fmt.Sprintf(format, args...)})
}

// of returns r with a note of how much was checked, such as "12 transfers". If count is 0, the guarantee is reported as
// not checked.
func (r Result) of(count int, things string) Result {
	if count > 0 {
		r.Judged = fmt.Sprintf("%d %s", count, things)
	}
	return r
}

// State is the outcome of checking a guarantee.
type State string

// Possible states. A guarantee is NotJudged if there was nothing to check.
const (
	Held      State = "held"
	NotJudged State = "not judged"
	Violated  State = "violated"
)

// Outcome pairs a guarantee with the result of its check.
type Outcome struct {
	Check
	Result
}

// State returns Violated if there are violations, Held if something was checked, and NotJudged
// otherwise.
func (v Outcome) State() State {
	switch {
	case len(v.Violations) > 0:
		return Violated
	case v.Judged == "":
		return NotJudged
	}
	return Held
}

// Judge checks all guarantees against a history.
func Judge(h *history.History) []Outcome {
	v := newView(h)
	var all []Outcome
	for _, c := range All {
		all = append(all, Outcome{Check: c, Result: c.judge(v)})
	}
	return all
}

const mib = 1 << 20
