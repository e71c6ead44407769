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
	// pause is how much longer the host has asked for no requests.
	pause time.Duration
}

// warningsOf returns a warning for each login whose limits were lowered after a time, or that was asked to pause.
func warningsOf(gate hostgate.Usage, after, now time.Time) (warnings []warning) {
	for _, login := range gate.Logins {
		if pause := max(login.Asked.Sub(now), 0); pause > 0 || login.Alarmed.After(after) {
			warnings = append(warnings, warning{login: login.Login, learned: login.Learned, pause: pause})
		}
	}
	return warnings
}

// postedWarning is a warning that a coordinator passes on.
type postedWarning struct {
	warning
	from   string
	posted time.Time
}

// post keeps the warnings of a node, which replace earlier ones for the same logins. The pauses of other nodes stay.
func (l *hostLimit) post(node string, warnings []warning, now time.Time) {
	for _, w := range warnings {
		l.warnings = slices.DeleteFunc(l.warnings, func(p postedWarning) bool { return p.login == w.login && (p.from == node || p.pause == 0) })
		if len(l.warnings) < maxPauses {
			l.warnings = append(l.warnings, postedWarning{warning: w, from: node, posted: now})
		}
	}
}

// warningsFor returns the warnings of the other nodes.
func (l *hostLimit) warningsFor(node string, now time.Time) (warnings []warning) {
	for _, p := range l.warnings {
		if p.from != node {
			p.pause = max(p.pause-now.Sub(p.posted), 0)
			warnings = append(warnings, p.warning)
		}
	}
	return warnings
}
