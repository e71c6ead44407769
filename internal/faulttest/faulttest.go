// Package faulttest fails a test if a fault that it injects is never hit.
//
// Fake servers, stores and networks report to the test's [Counter], so most tests need not import this package. A fault
// is identified by a description or by its hook, which is the function that decides which calls fail.
package faulttest

import (
	"flag"
	"fmt"
	"iter"
	"maps"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Counter counts the hits of a test's faults. It is safe for concurrent use. A nil Counter does nothing.
type Counter struct {
	// expected has the description of each fault. It has the same keys as hits.
	expected map[string]string
	hits     map[string]int
	// shared means that subtests use this counter too.
	shared      bool
	allowMisses bool
}

var (
	mu sync.Mutex // guards counters and their fields
	// counters has the counters of the running tests by name.
	counters = map[string]*Counter{}
)

// For returns the counter of a test, which is checked when the test ends. It returns nil if t is nil.
func For(t testing.TB) *Counter {
	if t == nil {
		return nil
	}
	mu.Lock()
	defer mu.Unlock()
	for name := range lineage(t) {
		if c := counters[name]; c != nil && (c.shared || name == t.Name()) {
			return c
		}
	}
	c := &Counter{expected: map[string]string{}, hits: map[string]int{}}
	counters[t.Name()] = c
	t.Cleanup(func() { c.check(t) })
	return c
}

// lineage yields the name of a test, and then those of its parents.
func lineage(t testing.TB) iter.Seq[string] {
	return func(yield func(string) bool) {
		name := t.Name()
		for yield(name) && strings.Contains(name, "/") {
			name = name[:strings.LastIndex(name, "/")]
		}
	}
}

func (c *Counter) check(t testing.TB) {
	mu.Lock()
	defer mu.Unlock()
	delete(counters, t.Name())
	if c.allowMisses || t.Failed() || t.Skipped() {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(c.expected)) {
		if c.hits[key] == 0 {
			t.Errorf("injected fault was never hit: %s", c.expected[key])
		}
	}
}

// Expect registers a fault, which is a description or a hook. It ignores a nil hook.
func (c *Counter) Expect(fault any) { c.Count(fault, false) }

// Count registers a fault like [Counter.Expect], and counts a hit unless outcome is the zero value of its type.
func (c *Counter) Count(fault, outcome any) {
	if c == nil || reflect.ValueOf(fault).IsZero() {
		return
	}
	key, described := fault.(string)
	var hook *runtime.Func
	if !described {
		hook = runtime.FuncForPC(reflect.ValueOf(fault).Pointer())
		key = strings.TrimSuffix(hook.Name(), "-fm") // the suffix of a method value
	}
	mu.Lock()
	defer mu.Unlock()
	if c.expected[key] == "" {
		c.expected[key] = key
		if hook != nil {
			file, line := hook.FileLine(hook.Entry())
			c.expected[key] = fmt.Sprintf("%s (%s:%d)", path.Base(key), file, line)
		}
	}
	if outcome != nil && !reflect.ValueOf(outcome).IsZero() {
		c.hits[key]++
	}
}

// ExpectField is like [Counter.Expect] for a hook that the test may assign to a field at any time.
func ExpectField[F any](t testing.TB, hook *F) *Counter {
	c := For(t)
	if c != nil {
		t.Cleanup(func() { c.Expect(*hook) })
	}
	return c
}

// Hit counts a hit for the hook that calls it. It is for hooks that act themselves instead of returning a fault, for
// example by blocking, changing a file or recording the call.
func Hit(t testing.TB) {
	For(t) // the hook may not be registered yet
	var callers [16]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	mu.Lock()
	defer mu.Unlock()
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		for name := range lineage(t) { // the server may belong to a parent
			if c := counters[name]; c != nil {
				c.hits[frame.Function]++
			}
		}
	}
}

// Optional returns a fault, and exempts it from the check. It is for a hook that only watches, or that a fixture installs
// for many tests.
func Optional[F any](t testing.TB, fault F) F {
	For(t).Count(fault, true)
	return fault
}

// Total requires each fault to be hit in at least one of the subtests or synctest bubbles of t, instead of in all of
// them. It is for random cases and sweeps. Nothing is checked if -run or -skip selects subtests.
func Total(t testing.TB) {
	c := For(t)
	mu.Lock()
	defer mu.Unlock()
	c.shared = true
	for _, name := range []string{"test.run", "test.skip"} {
		if strings.Contains(flag.Lookup(name).Value.String(), "/") {
			c.allowMisses = true
		}
	}
}

// AllowMisses turns the check off for t and its subtests. It is for tests that show that a fault is avoided, and for
// random tests that check their own totals.
func AllowMisses(t testing.TB) {
	c := For(t)
	mu.Lock()
	defer mu.Unlock()
	c.shared = true
	c.allowMisses = true
}
