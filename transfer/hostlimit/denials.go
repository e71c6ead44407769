package hostlimit

const (
	// A request that gets 403 under load is repeated trialRepeats times, or provenRepeats times at a server that
	// has served such a repetition.
	trialRepeats  = 2
	provenRepeats = 8
	// After maxUpheld requests in a row have stayed forbidden, a 403 is believed at once.
	maxUpheld = 8
)

// Denials is what a login has found out by repeating requests that got 403.
type Denials struct {
	// Lifted is set once a repetition was served. Upheld counts the requests that have stayed forbidden since.
	Lifted bool
	Upheld int
}

// MayBeThrottling reports whether a 403 may be due to the login's connections in use, or to its requests per second.
func (d Denials) MayBeThrottling(inUse int, rate float64) bool {
	return d.Upheld < maxUpheld && (d.Lifted || inUse > 1 || rate >= burstRate)
}

// Repeats returns how often a request is repeated after such a 403.
func (d Denials) Repeats() int {
	if d.Lifted {
		return provenRepeats
	}
	return trialRepeats
}
