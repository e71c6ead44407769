// Package placement assigns shards and keys to nodes using rendezvous hashing. Given the same member
// list, every node computes the same assignment without coordination.
//
// The package defines the hash function and the eligibility rules. Its result is only a proposal:
// actual ownership is decided by a conditional write to the state store. The package does not read
// the clock or import other godwit packages.
//
// See docs/adr/placement.md and docs/adr/impairments.md for the design rationale.
package placement

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Eligible returns the members that can be assigned shards, in their original order. If no member is fully healthy, it returns the
// least impaired ones, since some node must serve the existing records. A member that is only suspected of
// having failed remains eligible.
func Eligible(members []Member) []Member {
	eligible := make([]Member, 0, len(members))
	best := math.MaxInt
	for _, m := range members {
		r := rank(&m)
		switch {
		case !m.Serves() || m.IsDraining():
		case r < best:
			best = r
			eligible = append(eligible[:0], m)
		case r == best:
			eligible = append(eligible, m)
		}
	}
	return eligible
}

// rank returns a member's placement preference; lower is better.
func rank(m *Member) int {
	unable := !slices.Contains([]Impairment{"", Shortage, NoRoute, NoRootAnywhere}, m.Impairment)
	switch {
	case m.Impairment == Outdated: // ranks below members that only lost access to the state store
		return 7
	case unable && m.Cordoned:
		return 6
	case unable:
		return 5
	case m.Cordoned:
		return 4
	case m.Impairment == Shortage:
		return 3
	case m.Impairment == NoRoute: // the member may still be able to reach some servers
		return 2
	case m.Held:
		return 1
	}
	return 0
}

// Table returns the name of the proposed owner of each shard, indexed by shard, or "" if no member
// is eligible. The result does not depend on the order of members.
func Table(members []Member, shards int) []string {
	owners := make([]string, shards)
	candidates := Eligible(members)
	var key []byte
	for shard := range owners {
		key = shardKey(key[:0], shard)
		owners[shard] = best(candidates, "", key)
	}
	return owners
}

// OwnerOfKey returns the name of the member that should own key (for example, a host name), or ""
// if no member is eligible. Keys are placed independently of shards.
func OwnerOfKey(members []Member, key string) string {
	return best(Eligible(members), keyDomain, []byte(key))
}

// keyDomain is prepended to keys before hashing so that they never collide with encoded shard numbers, which start with zero
// bytes.
const keyDomain = "key\x00"

// shardKey appends the shard number as a big-endian 64-bit integer.
func shardKey(to []byte, shard int) []byte {
	return binary.BigEndian.AppendUint64(to, uint64(shard))
}

func weightOf(m *Member) float64 { return float64(max(m.Weight, 1)) }

// best selects the owner of key using weighted rendezvous hashing, which minimizes the number of keys that move when a node joins
// or leaves. Ties are broken by name. The hash covers the node name, a zero byte, the domain separator and the key.
func best(candidates []Member, domain string, key []byte) string {
	owner := ""
	highest := math.Inf(-1)
	// Skip the expensive logarithm if all weights are equal, since it does not affect the order.
	weighted := slices.ContainsFunc(candidates, func(c Member) bool { return weightOf(&c) != weightOf(&candidates[0]) })
	var buffer [128]byte
	for i := range candidates {
		c := &candidates[i]
		hashed := append(buffer[:0], c.Name...)
		hashed = append(hashed, 0)
		hashed = append(hashed, domain...)
		drawn := uniform(xxhash.Sum64(append(hashed, key...)))
		if weighted {
			drawn = weightOf(c) / -math.Log(drawn)
		}
		winsTie := drawn == highest && c.Name < owner
		if drawn > highest || winsTie {
			owner = c.Name
			highest = drawn
		}
	}
	return owner
}

// uniform maps a hash into the open interval (0, 1). It uses 52 of the 64 bits and adds one half to
// exclude 0. With more bits, a float64 would round the largest value to 1.
func uniform(hash uint64) float64 {
	return (float64(hash>>12) + 0.5) / (1 << 52)
}
