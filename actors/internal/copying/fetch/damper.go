package fetch

import "time"

// When a download's connection allowance drops, the lower value stays in effect for minDamping. If it drops again
// within stableTime after that period ends, the period is multiplied by dampingFactor, up to maxDamping.
const (
	minDamping    = time.Second
	maxDamping    = 16 * time.Second
	dampingFactor = 4
	stableTime    = 5 * time.Second
)

// damper delays opening new connections when a download's connection share fluctuates. Closing a connection early
// wastes a request and the bytes in flight. The zero value is ready to use.
type damper struct {
	share int
	delay time.Duration
	until time.Time
}

// fell records that the download had to close connections because its limit dropped to share. The lower limit stays in
// effect for a while, and for longer if such drops keep recurring.
func (d *damper) fell(share int, now time.Time) {
	switch stable := now.Sub(d.until); {
	case stable > stableTime:
		d.delay = minDamping
	case stable >= 0:
		d.delay = min(dampingFactor*d.delay, maxDamping)
	}
	d.share = share
	d.until = now.Add(d.delay)
}

// limit returns how many of n connections may be open.
func (d *damper) limit(n int, now time.Time) int {
	if now.Before(d.until) {
		return min(n, d.share)
	}
	return n
}
