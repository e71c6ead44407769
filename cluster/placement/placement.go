// Package placement proposes the owners of shards and of keys. Every node computes the same result
// from the same members, without communication.
//
// The package defines the hash and the rules for which members may receive work. It never decides
// actual ownership (a conditional write to the store does), has no clock and imports no other
// godwit package.
//
// docs/adr/placement.md and docs/adr/impairments.md have the reasons for this design.
package placement

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Eligible returns the members that may receive work, in their original order. These are the
// members that are not dead, draining, held, impaired or cordoned. A suspect member stays eligible
// and keeps its shards.
//
// Some node must serve the existing records, so if no member qualifies, Eligible returns those of
// the best rank. If all have the same impairment, no shard has a reason to move.
func Eligible(members []Member) []Member {
	eligible := make([]Member, 0, len(members))
	best := math.MaxInt
	for _, m := range members {
		r := rank(&m)
		switch {
		case !m.Serves() || m.State == Draining || m.Draining:
		case r < best:
			best = r
			eligible = append(eligible[:0], m)
		case r == best:
			eligible = append(eligible, m)
		}
	}
	return eligible
}

// rank orders members by how fit they are for work; 0 is best.
func rank(m *Member) int {
	unable := m.Impairment != "" && m.Impairment != Shortage && m.Impairment != NoRoute && m.Impairment != NoRootAnywhere
	switch {
	case m.Impairment == Outdated: // an outage of the store for the others does not make it fit
		return 7
	case unable && m.Cordoned:
		return 6
	case unable:
		return 5
	case m.Cordoned:
		return 4
	case m.Impairment == Shortage:
		return 3
	case m.Impairment == NoRoute: // it may still reach other servers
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
	contenders := contend(members, "")
	var key []byte
	for shard := range owners {
		key = shardKey(key[:0], shard)
		owners[shard] = best(contenders, key)
	}
	return owners
}

// OwnerOfKey returns the name of the member that should own a key, such as an origin's host, or ""
// if no member is eligible. Keys and shards are placed independently of each other.
func OwnerOfKey(members []Member, key string) string {
	return best(contend(members, keyDomain), []byte(key))
}

// keyDomain is hashed before a key, so that keys and shard numbers never hash the same input. As
// the first four bytes of a shard number, it would denote a number far beyond any real shard.
const keyDomain = "key\x00"

// shardKey appends a shard's number as 8 bytes in big-endian order.
func shardKey(to []byte, shard int) []byte {
	return binary.BigEndian.AppendUint64(to, uint64(shard))
}

// contender is an eligible member, prepared for many keys.
type contender struct {
	name   string
	weight float64
	// hashed is the prefix that is hashed before each key. It consists of the name, a zero byte and
	// the domain.
	hashed []byte
}

func contend(members []Member, domain string) []contender {
	eligible := Eligible(members)
	contenders := make([]contender, len(eligible))
	for i, c := range eligible {
		contenders[i] = contender{
			name:   c.Name,
			weight: float64(max(c.Weight, 1)),
			hashed: []byte(c.Name + "\x00" + domain),
		}
	}
	return contenders
}

// best implements weighted rendezvous hashing. Each contender gets an independent score for the
// key, so a member that joins or leaves moves only the keys that it gains or had. The smaller name
// wins a tie.
func best(contenders []contender, key []byte) string {
	owner := ""
	highest := math.Inf(-1)
	// The logarithm takes most of the time, and does not change the order among equal weights.
	weighted := slices.ContainsFunc(contenders, func(c contender) bool { return c.weight != contenders[0].weight })
	var buffer [128]byte
	for _, c := range contenders {
		drawn := uniform(xxhash.Sum64(append(append(buffer[:0], c.hashed...), key...)))
		if weighted {
			drawn = c.weight / -math.Log(drawn)
		}
		if drawn > highest || (drawn == highest && c.name < owner) {
			owner = c.name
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
