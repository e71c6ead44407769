package fetch

import "time"

// After the connection share drops, the lower value is held for minDamping. The hold time is multiplied by
// dampingFactor, up to maxDamping, if the share drops again within stableTime after the hold expires.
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

// fell records that connections must be closed to get down to share.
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
