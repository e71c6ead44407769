package hostlimit

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Status describes a host that is in use.
type Status struct {
	Host Key
	// Stated holds the configured limits. Allowed holds the effective limits, which account for defaults and
	// rejections. An allowed rate of 0 means no limit.
	Stated, Allowed Limits
	// Throttled is set if rejections lowered Allowed or a [Pause] is blocking requests.
	Throttled bool
	// PausedUntil is the end of that pause on this node, or zero.
	PausedUntil time.Time
	// Connections is the number of requests in progress, and RequestRate is the recent number of requests started per
	// second.
	Connections int
	RequestRate float64
	// Refusals is the number of requests that the host rejected in the last minute.
	Refusals int
	// Waiting is sorted by node and namespace.
	Waiting []Waiting
}

// Waiting counts the jobs and requests of one namespace on one node that are waiting for a host.
type Waiting struct {
	Node, Namespace string
	// Jobs counts the transfers and batches that have not started, and Requests counts the waiting requests of running
	// jobs.
	Jobs, Requests int
}

// Bottleneck describes the limit that jobs are waiting for and the flag that controls it. It returns "" if nothing is
// waiting.
func (s Status) Bottleneck() string {
	switch cause := s.Cause(); {
	case cause == "":
		return ""
	case !s.PausedUntil.IsZero():
		return fmt.Sprintf("throttling by %s; next request at %s", s.Host, s.PausedUntil.UTC().Format(time.RFC3339))
	case cause == ByRefusals:
		return fmt.Sprintf("throttling by %s; lower --request-rate or --host-connections to avoid it", s.Host)
	case cause == ByRequestRate:
		return fmt.Sprintf("the request rate limit for %s (--request-rate %v)", s.Host, s.Stated.RequestRate)
	case s.Stated.Connections > 0:
		return fmt.Sprintf("the connection limit for %s (--host-connections %d)", s.Host, s.Stated.Connections)
	}
	return fmt.Sprintf("the connection limit for %s (--host-connections)", s.Host)
}

// Merge combines the nodes' reports into one Status per host, sorted by host. It reorders parts.
func Merge(parts []Status) (hosts []Status) {
	slices.SortStableFunc(parts, func(a, b Status) int { return cmp.Compare(a.Host, b.Host) })
	for _, part := range parts {
		if len(hosts) == 0 || hosts[len(hosts)-1].Host != part.Host {
			hosts = append(hosts, Status{Host: part.Host})
		}
		hosts[len(hosts)-1].add(part)
	}
	for i := range hosts {
		hosts[i].addUnleased()
		slices.SortStableFunc(hosts[i].Waiting, func(a, b Waiting) int { return cmp.Compare(a.Node, b.Node) })
	}
	return hosts
}

func (s *Status) add(part Status) {
	s.Stated = s.Stated.Lower(part.Stated)
	s.Allowed.Connections += part.Allowed.Connections
	s.Allowed.RequestRate += part.Allowed.RequestRate
	s.Throttled = s.Throttled || part.Throttled
	s.Connections += part.Connections
	s.RequestRate += part.RequestRate
	s.Refusals += part.Refusals
	s.Waiting = append(s.Waiting, part.Waiting...)
}

// addUnleased corrects s.Allowed in a merged status. Adding up the nodes' reports gives only the part of the host's
// limits that they currently lease, so it is raised to the total available to them. It does nothing while the host is
// throttled.
func (s *Status) addUnleased() {
	switch {
	case s.Throttled:
	case s.Host.IsWork():
		s.Allowed = s.Stated
	case s.Host.IsBucket():
		s.Allowed = s.Stated.or(s.Allowed)
	default:
		s.Allowed = s.Stated.or(Limits{Connections: ServerConnections})
	}
}
