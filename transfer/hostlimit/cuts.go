package hostlimit

import "time"

const (
	// periodServed is how many served requests make a measurement of a host's capacity.
	periodServed = 8
	// Cuts are futile if refusals go on below futileFraction of the capacity. Clients that share a limit take
	// capacity from each other, so sharedFutileFraction applies if there are signs of that.
	futileFraction       = 0.75
	sharedFutileFraction = 0.4
	// shareResponses is the number of responses over which the share of refusals is averaged.
	shareResponses = 64
	// maxExcess is how many refusals beyond the tolerated share bring the cuts back.
	maxExcess = 5
)

// cutCheck finds out whether cutting the rate avoids refusals. It does not if, for example, one server behind a load
// balancer is broken.
//
// Comparing shares of refusals is not enough: a host that allows 10 requests per second without a burst refuses half
// of 11 and half of 19. cutCheck instead measures how fast the host serves requests after a refusal. Any burst is used
// up by then, so a real limit is at least that high, and does not explain refusals at a lower rate.
type cutCheck struct {
	// began is when the refused request was sent that started the current measurement, or zero.
	began  time.Time
	served float64
	// capacity is the highest measurement, in requests per second.
	capacity float64
	// shared is the time of the last sign of a shared limit: another node was refused, or undoing cuts was wrong.
	shared time.Time
	// share is the moving average of the refusals among the last responses.
	share, responses float64
	// tolerated is 0 unless the cuts were undone. It is then the share of refusals that causes no cut, and excess
	// counts the recent refusals beyond it.
	tolerated, excess float64
}

// add records a response to a request that was sent since the last cut.
func (c *cutCheck) add(o Outcome) {
	refused := 1.0
	if o == Served {
		refused = 0
		c.served++
	}
	c.responses = min(c.responses+1, shareResponses)
	c.share += (refused - c.share) / c.responses
	c.excess = max(c.excess+refused-c.tolerated, 0)
}

// tolerates reports whether cuts were undone, and refusals have not become more frequent since.
func (c *cutCheck) tolerates() bool { return c.tolerated > 0 && c.excess <= maxExcess }

// shouldUndo is called when the refusal e is about to cut the rate. It reports whether the earlier cuts were futile,
// which they are too if broken files explain the refusals.
func (c *cutCheck) shouldUndo(e Event, rate float64, brokenFiles bool) bool {
	switch {
	case c.tolerated > 0: // the host has a limit after all
		*c = cutCheck{began: e.Began, shared: e.Now}
		return false
	case c.began.IsZero():
		*c = cutCheck{began: e.Began, shared: c.shared}
		return false
	}
	if c.served >= periodServed {
		// The host may have been about to allow one more request when the measurement began.
		c.capacity = max(c.capacity, (c.served-1)/e.Now.Sub(c.began).Seconds())
		c.began = e.Began
		c.served = 0
	}
	fraction := futileFraction
	if e.Now.Sub(c.shared) < Memory {
		fraction = sharedFutileFraction
	}
	if rate >= fraction*c.capacity && !brokenFiles {
		return false
	}
	c.tolerated = 1 - decrease*(1-c.share) // until successes are a quarter rarer than now
	c.excess = 0
	return true
}
