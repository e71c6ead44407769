package fetch

import "time"

// A fall of the share is remembered for minDamping. The time grows by dampingFactor, up to maxDamping, if the
// share falls again within stableTime after that.
const (
	minDamping    = time.Second
	maxDamping    = 16 * time.Second
	dampingFactor = 4
	stableTime    = 5 * time.Second
)

// damper keeps a download from following every rise of a share of connections that goes up and down. Each
// connection that is closed early wastes a request and the bytes on their way. The zero value is ready to use.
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
