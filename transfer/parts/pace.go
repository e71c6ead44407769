package parts

import "time"

// maxStart is the longest startup time that is assumed for a new connection. A connection that
// takes longer is slow for a different reason.
const maxStart = time.Second

// Pace tracks how long connections take for a part. A new connection is slow for its first round
// trips, so Pace estimates when it is worth taking over the remaining parts of an existing
// connection. The zero value is ready to use.
type Pace struct {
	// first is how long the most recent new connection took to fetch its first part, including the
	// request. later is the average time for subsequent parts.
	first, later time.Duration
}

// First adds the time that a new connection took for its first part.
func (p *Pace) First(took time.Duration) { p.first = min(took, maxStart) }

// Later adds the time that a connection took for a part after its first.
func (p *Pace) Later(took time.Duration) {
	if p.later == 0 {
		p.later = took
	}
	p.later += (took - p.later) / 8
}

// LeastShare returns the minimum number of parts that are worth taking from a connection that has
// been fetching its current part for the given time. If parts are slow, the minimum is one.
func (p *Pace) LeastShare(current time.Duration) int {
	part := max(p.later, current-p.first)
	if part <= 0 {
		return 1
	}
	// Two connections pay the startup cost: the connection that takes the parts, and the connection
	// that gives them up, whose response is cut short.
	lost := 2 * (p.first - part)
	return max(int((lost+part-1)/part), 1)
}
