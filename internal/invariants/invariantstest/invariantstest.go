// Package invariantstest enables the checks of package invariants in any test binary that imports it. Package
// speedtest imports it, so the checks run in all simulations and system tests.
package invariantstest

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"godwit/internal/invariants"
)

func init() { invariants.Report.Store(new(exit)) }

// exit reports an invariant violation and terminates the process. It does not panic, because a supervisor would recover
// and restart the actor, and the test might then pass.
func exit(err error) {
	fmt.Fprintf(os.Stderr, "FAIL: an invariant does not hold: %v\n\n%s", err, debug.Stack())
	os.Exit(2)
}

// TurnOff disables invariant checks until the end of the test, so that they do not distort cost measurements. The test
// must not be parallel.
func TurnOff(tb testing.TB) {
	before := invariants.Report.Swap(nil)
	tb.Cleanup(func() { invariants.Report.Store(before) })
}

// WantViolation calls step and fails the test unless an invariant check reports an error that contains want. The test
// must not be parallel.
func WantViolation(t *testing.T, want string, step func()) {
	t.Helper()
	var found error
	before := invariants.Report.Swap(new(func(err error) { found = err }))
	defer invariants.Report.Store(before)
	step()
	if found == nil || !strings.Contains(found.Error(), want) {
		t.Errorf("the recount has found %v, want an error with %q", found, want)
	}
}
