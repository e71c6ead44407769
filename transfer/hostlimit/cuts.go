package hostlimit

import "time"

const (
	// periodServed is the number of successful requests needed to measure a host's capacity.
	periodServed = 8
	// Rate cuts are considered futile if rejections continue below futileFraction of the capacity. Clients that share a
	// limit take capacity from each other, so sharedFutileFraction applies if the limit appears to be shared.
	futileFraction       = 0.75
	sharedFutileFraction = 0.4
	// shareResponses is the number of responses over which the rejection ratio is averaged.
	shareResponses = 64
	// maxExcess is the number of rejections above the tolerated ratio after which rate cuts resume.
	maxExcess = 5
)

// cutCheck detects whether cutting the request rate reduces rejections. It does not if, for example, one server behind
// a load balancer is broken.
//
// Comparing rejection ratios is not enough: a host that allows 10 requests per second with no burst rejects half of
// them at both 11 and 19 per second. Instead, cutCheck measures how fast the host serves requests after a rejection.
// Any burst allowance is used up by then, so a real limit is at least that high and cannot explain rejections at a
// lower rate.
type cutCheck struct {
	// began is the send time of the rejected request that started the current measurement, or zero.
	began  time.Time
	served float64
	// capacity is the highest measurement, in requests per second.
	capacity float64
	// shared is the last time the limit appeared to be shared: another node was rejected, or undoing the cuts proved
	// wrong.
	shared time.Time
	// share is the moving average of the rejection ratio over recent responses.
	share, responses float64
	// tolerated is the rejection ratio that triggers no cut, or 0 unless the cuts were undone. excess counts recent
	// rejections above that ratio.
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

// tolerates reports whether the cuts were undone and rejections have not become more frequent since.
func (c *cutCheck) tolerates() bool { return c.tolerated > 0 && c.excess <= maxExcess }

// shouldUndo is called when the rejection e is about to cut the rate. It reports whether the earlier cuts were futile,
// which includes the case that broken files explain the rejections.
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
	c.tolerated = 1 - decrease*(1-c.share) // tolerate until the success ratio drops by a quarter
	c.excess = 0
	return true
}
