package admission

import (
	"cmp"
	"slices"
)

// claim describes a namespace's demand for and use of a resource, either a node's slots or the connections to a host.
type claim struct {
	name   string
	weight int // at least 1
	demand int // units wanted, including those in use; at least 1
	inUse  int
	// share is the computed fair share of the resource.
	share float64
}

// rounding is the tolerance for floating-point error.
const rounding = 1e-9

// floorShare rounds a share down to an integer, allowing for floating-point error.
func floorShare(share float64) int { return int(share + rounding) }

// divide sets each claim's share in proportion to its weight and redistributes what a namespace does not need
// (weighted max-min fairness). It reorders claims and returns the unclaimed remainder.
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

// belowShare reports whether the namespace is using less than its fair share.
func (c claim) belowShare() bool { return c.inUse < max(1, floorShare(c.share)) }

// excess returns the amount by which the namespace exceeds its share.
func (c claim) excess() float64 { return max(0, float64(c.inUse)-c.share-rounding) }

// indexOf returns the position of a namespace's claim, or -1.
func indexOf(claims []claim, name string) int {
	return slices.IndexFunc(claims, func(c claim) bool { return c.name == name })
}
