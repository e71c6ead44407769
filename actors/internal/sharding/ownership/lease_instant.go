package ownership

import "time"

// instant is a time that does not depend on the wall clock. It consists of the monotonic clock,
// which on some systems stops while the machine is suspended, and the total time of suspension.
type instant struct {
	at        time.Time
	suspended time.Duration
}

func instantNow() instant {
	now := time.Now()
	if now == now.Round(0) { //nolint:staticcheck // only == notices a monotonic reading
		return instant{at: now} // a simulated clock has no monotonic reading and is never suspended
	}
	return instant{now, suspended(now)}
}

// elapsed returns the time between two instants, including suspension.
func elapsed(now, then instant) time.Duration {
	return now.at.Sub(then.at) + max(now.suspended-then.suspended, 0)
}
