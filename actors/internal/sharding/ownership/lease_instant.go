package ownership

import "time"

// instant is a point in time that is independent of the wall clock. It combines a monotonic clock reading with the
// total time spent suspended, because on some systems the monotonic clock stops during a suspend.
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

// elapsed returns the time between two instants, including any time the machine spent suspended.
func elapsed(now, then instant) time.Duration {
	return now.at.Sub(then.at) + max(now.suspended-then.suspended, 0)
}
