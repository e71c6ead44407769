package hostlimit

const (
	// A request that gets a 403 under load is retried trialRepeats times, or provenRepeats times if such a retry has
	// succeeded on this server before.
	trialRepeats  = 2
	provenRepeats = 8
	// maxUpheld is the number of consecutive requests that must keep getting a 403 despite retries before a 403 is
	// treated as final.
	maxUpheld = 8
)

// Denials tracks, for one login, the results of retrying requests that got a 403.
type Denials struct {
	// Lifted is set once a request that got a 403 succeeds on retry, which shows that the server uses 403 for
	// throttling. Upheld counts the requests since then that kept getting a 403.
	Lifted bool
	Upheld int
}

// MayBeThrottling reports whether a 403 may be caused by the login's open connections or its request rate.
func (d Denials) MayBeThrottling(inUse int, rate float64) bool {
	return d.Upheld < maxUpheld && (d.Lifted || inUse > 1 || rate >= burstRate)
}

// Repeats returns how many times to retry a request after a 403 that may be throttling.
func (d Denials) Repeats() int {
	if d.Lifted {
		return provenRepeats
	}
	return trialRepeats
}
