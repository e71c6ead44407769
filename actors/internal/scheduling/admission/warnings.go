package admission

import (
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// warning tells other nodes that a host has refused the requests of a login.
type warning struct {
	login hostgate.Login
	// learned has the limits to which the refused node keeps.
	learned hostlimit.Limits
}

// warningsOf returns a warning for each login whose limits were lowered after a time.
func warningsOf(gate hostgate.Usage, after time.Time) (warnings []warning) {
	for _, login := range gate.Logins {
		if login.Lowered.After(after) {
			warnings = append(warnings, warning{login: login.Login, learned: login.Learned})
		}
	}
	return warnings
}

// postedWarning is a warning that a coordinator passes on.
type postedWarning struct {
	warning
	from    string
	expires time.Time
}

// post keeps the warnings of a node, which replace earlier ones for the same logins.
func (l *hostLimit) post(node string, warnings []warning, now time.Time) {
	for _, w := range warnings {
		l.warnings = slices.DeleteFunc(l.warnings, func(p postedWarning) bool { return p.login == w.login })
		if len(l.warnings) < maxPauses {
			l.warnings = append(l.warnings, postedWarning{warning: w, from: node, expires: now.Add(leaseTTL)})
		}
	}
}

// warningsFor returns the warnings of the other nodes.
func (l *hostLimit) warningsFor(node string) (warnings []warning) {
	for _, p := range l.warnings {
		if p.from != node {
			warnings = append(warnings, p.warning)
		}
	}
	return warnings
}
