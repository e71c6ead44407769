// Package hostlimit says how many connections and requests a host or a bucket may get.
//
// A [Key] names the host. [Rules] have the [Limits] that an operator has stated, which hold for all nodes
// together. Where nothing is stated, [ServerConnections] or [BucketConnections] applies.
//
// docs/adr/gate.md has the reasons for this design.
package hostlimit

import (
	"cmp"
	"fmt"

	"godwit/transfer/place"
)

const (
	// ServerConnections is the default limit on the connections of all nodes to a web or file server.
	ServerConnections = 32
	// BucketConnections is the default limit on the connections of each node to a bucket. At 100 ms for each
	// request it allows more small files per second than two cores can copy.
	BucketConnections = 256
)

// The range of stated limits.
const (
	MaxConnections = 65_536
	minRequestRate = 0.001
	maxRequestRate = 1_000_000
)

// Limits are the limits of one host. A field that is 0 is not stated.
type Limits place.HostLimits

// Validate returns an error if a limit is out of range.
func (l Limits) Validate() error {
	if l.Connections < 0 || l.Connections > MaxConnections {
		return fmt.Errorf("the number of connections must be from 1 to %d, not %d", MaxConnections, l.Connections)
	}
	inRange := minRequestRate <= l.RequestRate && l.RequestRate <= maxRequestRate
	if l.RequestRate != 0 && !inRange {
		return fmt.Errorf("the request rate must be from %v to %d per second, not %v", minRequestRate, maxRequestRate, l.RequestRate)
	}
	return nil
}

// Lower returns the stricter value of each field that l or other states.
func (l Limits) Lower(other Limits) Limits {
	a := l.or(other)
	b := other.or(l)
	return Limits{Connections: min(a.Connections, b.Connections), RequestRate: min(a.RequestRate, b.RequestRate)}
}

// or fills the fields that l does not state from other.
func (l Limits) or(other Limits) Limits {
	return Limits{Connections: cmp.Or(l.Connections, other.Connections), RequestRate: cmp.Or(l.RequestRate, other.RequestRate)}
}
