package hostlimit

import (
	"slices"
)

// Cause is why work waits for a host. The values appear in the API and in metrics.
type Cause string

const (
	// ByConnections is the stated or the default limit on connections.
	ByConnections Cause = "host-connections"
	// ByRequestRate is the stated rate.
	ByRequestRate Cause = "request-rate"
	// ByRefusals means that the host has refused requests, so that a higher setting would not help.
	ByRefusals Cause = "refusals"
)

// Cause returns why work waits, or "" if none does.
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

// IsStricterThan reports whether some work waits for its own limits, which s describes, and not for those of its host.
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
