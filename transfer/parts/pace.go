package parts

import "time"

// maxStart caps the measured startup time of a new connection. Anything longer is assumed to have a cause other than
// connection setup.
const maxStart = time.Second

// Pace tracks how long it takes to fetch a part. Because a new connection is slow at first, Pace is used to estimate
// whether opening one to take over another connection's remaining parts would save time. The zero value is ready to
// use.
type Pace struct {
	// first is how long the most recent new connection took to fetch its first part, including the
	// request. later is the average time for subsequent parts.
	first, later time.Duration
}

// First records how long a new connection took to fetch its first part.
func (p *Pace) First(took time.Duration) { p.first = min(took, maxStart) }

// Later records how long a connection took to fetch a part other than its first.
func (p *Pace) Later(took time.Duration) {
	if p.later == 0 {
		p.later = took
	}
	p.later += (took - p.later) / 8
}

// LeastShare returns the minimum number of parts that it is worth reassigning from an existing connection to a new one.
// current is how long the existing connection has been fetching its current part. If parts take a long time, the result
// is 1.
func (p *Pace) LeastShare(current time.Duration) int {
	part := max(p.later, current-p.first)
	if part <= 0 {
		return 1
	}
	// The startup cost is paid twice: by the new connection, and by the existing connection, whose response is cut
	// short.
	lost := 2 * (p.first - part)
	return max(int((lost+part-1)/part), 1)
}
