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

// exit ends the process. A supervisor would recover a panic and restart the actor, and the test might then pass.
func exit(err error) {
	fmt.Fprintf(os.Stderr, "FAIL: an invariant does not hold: %v\n\n%s", err, debug.Stack())
	os.Exit(2)
}

// TurnOff turns the recounts off until the end of a test that measures costs. The test must not be parallel.
func TurnOff(tb testing.TB) {
	before := invariants.Report.Swap(nil)
	tb.Cleanup(func() { invariants.Report.Store(before) })
}

// WantViolation fails the test unless a recount during step finds an error that contains want. The test must not
// be parallel.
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
