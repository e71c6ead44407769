// Package invariants lets tests verify a data structure's cached counters and indexes by recomputing them.
//
// The structure holds a [Checker] and calls [Checker.Step] after each mutation. In production the call is a
// no-op. Importing package invariantstest enables the checks.
package invariants

import (
	"fmt"
	"sync/atomic"
)

// Report receives the error of a recount. While it is nil, nothing is recounted. Only tests set it.
var Report atomic.Pointer[func(error)]

// A structure with up to small items is recounted after every step. A larger one leaves out steps, so that a step
// costs about itemsPerStep items. Otherwise a test with many items would take quadratic time. A wrong count stays
// wrong, so the next recount finds it.
const (
	small        = 32
	itemsPerStep = 4
)

// Checker decides after which steps a structure is recounted. The lock of that structure guards it. The zero value is
// ready to use.
type Checker struct{ skip int }

// Step calls recount if that is due. recount returns how many items it has visited, and what it has found wrong.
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

// Equal returns an error if the value that a structure has kept differs from the recounted one.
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
