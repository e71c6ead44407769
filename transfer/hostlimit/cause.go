package hostlimit

import (
	"slices"
)

// Cause is the reason that jobs are waiting for a host. The values appear in the API and in metrics.
type Cause string

const (
	// ByConnections indicates the configured or default connection limit.
	ByConnections Cause = "host-connections"
	// ByRequestRate indicates the configured request rate limit.
	ByRequestRate Cause = "request-rate"
	// ByRefusals indicates that the host rejected requests, so raising the limits would not help.
	ByRefusals Cause = "refusals"
)

// Cause returns the reason that jobs are waiting, or "" if none are.
func (s Status) Cause() Cause {
	requestsWait := slices.ContainsFunc(s.Waiting, func(w Waiting) bool { return w.Requests > 0 })
	switch {
	case len(s.Waiting) == 0:
		return ""
	case s.Throttled:
		return ByRefusals
	case s.Stated.RequestRate > 0 && requestsWait && !s.isFull():
		return ByRequestRate
	}
	return ByConnections
}

// IsStricterThan reports whether the job-specific limits described by s are the bottleneck, rather than the limits of
// the host.
func (s Status) IsStricterThan(host Status) bool {
	if !host.PausedUntil.IsZero() {
		return false
	}
	if s.isFull() {
		return true
	}
	lowersRate := host.Allowed.Lower(s.Allowed).RequestRate != host.Allowed.RequestRate
	return lowersRate && !host.isFull()
}

func (s Status) isFull() bool {
	return s.Allowed.Connections > 0 && s.Connections >= s.Allowed.Connections
}
