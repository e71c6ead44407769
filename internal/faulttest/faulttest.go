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

// Counter counts how often each fault injected by a test is triggered. It is safe for concurrent use. The methods of a
// nil Counter do nothing.
type Counter struct {
	// expected holds a description of each registered fault. It has the same keys as hits.
	expected map[string]string
	hits     map[string]int
	// shared reports whether subtests also use this counter.
	shared      bool
	allowMisses bool
}

var (
	mu sync.Mutex // guards counters and their fields
	// counters maps the name of each running test to its counter.
	counters = map[string]*Counter{}
)

// For returns the fault counter for t, which is checked when the test ends. It returns nil if t is nil.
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

// lineage yields the name of a test followed by the names of its parent tests.
func lineage(t testing.TB) iter.Seq[string] {
	return func(yield func(string) bool) {
		name := t.Name()
		for yield(name) && strings.Contains(name, "/") {
			name, _, _ = strings.CutLast(name, "/")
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

// Expect registers a fault that the test must trigger. The fault is either a string that describes it or a hook
// function. A nil hook is ignored.
func (c *Counter) Expect(fault any) { c.Count(fault, false) }

// Count is like [Counter.Expect], but also records that the fault was triggered if outcome is not the zero value of its
// type.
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

// ExpectField is like [Counter.Expect], but for a hook stored in a field that the test may set at any time.
func ExpectField[F any](t testing.TB, hook *F) *Counter {
	c := For(t)
	if c != nil {
		t.Cleanup(func() { c.Expect(*hook) })
	}
	return c
}

// Hit records that the calling hook was triggered. Use it in hooks that have a side effect instead of returning a
// fault, such as blocking, changing a file or recording the call.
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

// Optional returns fault unchanged and exempts it from the requirement to be triggered. Use it for a hook that only
// observes calls, or that a fixture installs for many tests.
func Optional[F any](t testing.TB, fault F) F {
	For(t).Count(fault, true)
	return fault
}

// Total requires each fault to be triggered in at least one of t's subtests or synctest bubbles, rather than in every
// one. It is intended for randomized tests and parameter sweeps. The check is skipped if -run or -skip selects
// subtests.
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

// AllowMisses lets t and its subtests pass even if a fault is never triggered. It is intended for tests that verify
// that a fault is avoided, and for randomized tests that check their own totals.
func AllowMisses(t testing.TB) {
	c := For(t)
	mu.Lock()
	defer mu.Unlock()
	c.shared = true
	c.allowMisses = true
}
