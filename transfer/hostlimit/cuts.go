package hostlimit

import "time"

const (
	// periodServed is the number of successful requests needed to measure a host's capacity.
	periodServed = 8
	// Lowering the request rate is considered futile if rejections continue at rates below futileFraction of the host's
	// measured capacity. sharedFutileFraction is used instead if other clients appear to share the limit, since they
	// use up part of the capacity.
	futileFraction       = 0.75
	sharedFutileFraction = 0.4
	// shareResponses is the number of responses over which the rejection ratio is averaged.
	shareResponses = 64
	// maxExcess is how many rejections beyond the tolerated ratio are allowed before the rate is lowered again.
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
	// began is when the current measurement of the host's capacity started, or zero. A measurement starts when a
	// request that is later rejected is sent.
	began  time.Time
	served float64
	// capacity is the highest rate at which the host has been measured to serve requests, per second.
	capacity float64
	// shared is the last time the host's limit appeared to be shared with other clients, because another node was
	// rejected or rejections increased after the rate was restored.
	shared time.Time
	// share is the moving average of the rejection ratio over recent responses.
	share, responses float64
	// tolerated is the fraction of requests that may be rejected without lowering the rate. It is 0 unless lowering the
	// rate turned out not to help and was undone. excess counts recent rejections beyond that fraction.
	tolerated, excess float64
}

// add records the outcome of a request that was sent after the rate was last lowered.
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

// tolerates reports whether the current rejections should be accepted without lowering the rate. That is the case if
// lowering it did not help before and rejections have not become more frequent since.
func (c *cutCheck) tolerates() bool { return c.tolerated > 0 && c.excess <= maxExcess }

// shouldUndo reports whether earlier rate reductions were futile and should be undone, for example because the
// rejections are caused by broken files. It is called when the rejection e is about to lower the rate again.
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
		// Do not count the first served request. The host may have been just about to allow it when the measurement
		// began, which would overstate the rate.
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
