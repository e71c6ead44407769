package admission

import (
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

// warning notifies other nodes that a host is throttling requests with certain credentials.
type warning struct {
	login   hostgate.Login
	learned hostlimit.Limits // reduced limits that the node adopted after being throttled
	// pause is how much longer the host has asked clients to wait, according to its Retry-After header.
	pause time.Duration
}

// warningsOf returns a warning for each set of credentials that the host has recently throttled.
func warningsOf(gate hostgate.Usage, after, now time.Time) (warnings []warning) {
	for _, login := range gate.Logins {
		if pause := max(login.Asked.Sub(now), 0); pause > 0 || login.Alarmed.After(after) {
			warnings = append(warnings, warning{login: login.Login, learned: login.Learned, pause: pause})
		}
	}
	return warnings
}

// postedWarning is a throttling warning that a coordinator forwards to other nodes.
type postedWarning struct {
	warning
	from   string
	posted time.Time
}

// storeWarnings records that the host is throttling a node's requests.
func (l *hostLimit) storeWarnings(node string, warnings []warning, now time.Time) {
	for _, w := range warnings {
		// Replace older warnings for the same credentials, but keep pauses reported by other nodes, which may last longer.
		l.warnings = slices.DeleteFunc(l.warnings, func(p postedWarning) bool {
			pausedByOther := p.from != node && p.pause != 0
			return p.login == w.login && !pausedByOther
		})
		if len(l.warnings) < maxPauses {
			l.warnings = append(l.warnings, postedWarning{warning: w, from: node, posted: now})
		}
	}
}

// warningsFor returns the throttling warnings reported by all nodes except the given one.
func (l *hostLimit) warningsFor(node string, now time.Time) (warnings []warning) {
	for _, p := range l.warnings {
		if p.from != node {
			p.pause = max(p.pause-now.Sub(p.posted), 0)
			warnings = append(warnings, p.warning)
		}
	}
	return warnings
}
