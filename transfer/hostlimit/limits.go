// Package hostlimit defines per-host and per-bucket limits on connections and request rates.
//
// A [Key] identifies a host. [Rules] holds the configured [Limits], which apply to the whole cluster. The
// defaults are [ServerConnections] and [BucketConnections].
//
// See docs/adr/gate.md for the design rationale.
package hostlimit

import (
	"cmp"
	"fmt"

	"godwit/transfer/place"
)

const (
	// ServerConnections is the default cluster-wide limit on connections to a web or file server.
	ServerConnections = 32
	// ServerStreams is the most small requests that share those connections if the server offers HTTP/2.
	ServerStreams = 4 * ServerConnections
	// BucketConnections is the default per-node limit on connections to a bucket. At 100 ms per request, it allows more
	// small files per second than two cores can copy.
	BucketConnections = 256
)

// Bounds for configured limits.
const (
	MaxConnections = 65_536
	minRequestRate = 0.001
	maxRequestRate = 1_000_000
)

// Limits holds the limits for one host. Zero fields are unset.
type Limits place.HostLimits

// Validate returns an error if a limit is out of range.
func (l Limits) Validate() error {
	if l.Connections < 0 || l.Connections > MaxConnections {
		return fmt.Errorf("connections must be between 1 and %d, got %d", MaxConnections, l.Connections)
	}
	inRange := minRequestRate <= l.RequestRate && l.RequestRate <= maxRequestRate
	if l.RequestRate != 0 && !inRange {
		return fmt.Errorf("request rate must be between %v and %d per second, got %v", minRequestRate, maxRequestRate, l.RequestRate)
	}
	return nil
}

// Lower returns the stricter value of each field, ignoring unset fields.
func (l Limits) Lower(other Limits) Limits {
	a := l.or(other)
	b := other.or(l)
	return Limits{Connections: min(a.Connections, b.Connections), RequestRate: min(a.RequestRate, b.RequestRate)}
}

// or returns l with its unset fields taken from other.
func (l Limits) or(other Limits) Limits {
	return Limits{Connections: cmp.Or(l.Connections, other.Connections), RequestRate: cmp.Or(l.RequestRate, other.RequestRate)}
}
