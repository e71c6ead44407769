package admission

import (
	"cmp"
	"slices"
)

// claim is a namespace's demand for a resource and its use of that resource: the slots of a node,
// or the connections to a host.
type claim struct {
	name string
	// weight and demand are at least 1. demand is how many units the namespace needs in total,
	// including needed units that are already counted in inUse.
	weight, demand, inUse int
	// share is set by divide.
	share float64
}

// rounding absorbs the errors of floating-point division.
const rounding = 1e-9

// whole returns the whole part of a share.
func whole(share float64) int { return int(share + rounding) }

// divide sets the shares of claims in proportion to their weights. The part that a namespace does
// not need goes to the others (weighted max-min fairness). It reorders claims, and returns the
// unclaimed remainder.
func divide(total int, claims []claim) (spare float64) {
	slices.SortFunc(claims, func(a, b claim) int {
		return cmp.Or(cmp.Compare(float64(a.demand)/float64(a.weight), float64(b.demand)/float64(b.weight)), cmp.Compare(a.name, b.name))
	})
	weights := 0
	for _, c := range claims {
		weights += c.weight
	}
	spare = float64(max(0, total))
	for i := range claims {
		c := &claims[i]
		c.share = min(float64(c.demand), spare*float64(c.weight)/float64(weights))
		spare = max(0, spare-c.share)
		weights -= c.weight
	}
	return spare
}

// below reports whether the namespace uses at least one whole unit less than its share, or uses
// nothing at all.
func (c claim) below() bool { return c.inUse < max(1, whole(c.share)) }

// excess returns by how much the namespace exceeds its share.
func (c claim) excess() float64 { return max(0, float64(c.inUse)-c.share-rounding) }

// indexOf returns the position of a namespace's claim, or -1.
func indexOf(claims []claim, name string) int {
	return slices.IndexFunc(claims, func(c claim) bool { return c.name == name })
}
