// Package invariants lets tests verify a data structure's cached counters and indexes by recomputing them.
//
// The structure holds a [Checker] and calls [Checker.Step] after each mutation. In production the call is a
// no-op. Importing package invariantstest enables the checks.
package invariants

import (
	"fmt"
	"sync/atomic"
)

// Report receives invariant violations. Checks are disabled while it is nil. Only tests set it.
var Report atomic.Pointer[func(error)]

// Structures with no more than small items are checked after every change. Larger ones are checked less often, at an
// amortized cost of about itemsPerStep items per change, so that big tests do not take quadratic time. An incorrect
// count stays incorrect, so the next check still finds it.
const (
	small        = 32
	itemsPerStep = 4
)

// Checker decides when to check a data structure's invariants. It must be guarded by that structure's lock. The zero
// value is ready to use.
type Checker struct{ skip int }

// Step calls recount if a check is due. recount returns the number of items it visited and any inconsistency.
func (c *Checker) Step(recount func() (items int, err error)) {
	report := Report.Load()
	if report == nil {
		return
	}
	if c.skip > 0 {
		c.skip--
		return
	}
	items, err := recount()
	if err != nil {
		(*report)(err)
	}
	if items > small {
		c.skip = items / itemsPerStep
	}
}

// Equal returns an error if a cached value differs from the recomputed one.
func Equal[V comparable](what string, kept, recounted V) error {
	if kept == recounted {
		return nil
	}
	return fmt.Errorf("%s: cached %+v, recomputed %+v", what, kept, recounted)
}

// EqualMaps is [Equal] for maps.
func EqualMaps[K, V comparable](what string, kept, recounted map[K]V) error {
	for key, value := range recounted {
		if has, ok := kept[key]; !ok || has != value {
			return fmt.Errorf("%s, for %+v: cached %+v, recomputed %+v", what, key, has, value)
		}
	}
	return Equal(what, len(kept), len(recounted))
}
