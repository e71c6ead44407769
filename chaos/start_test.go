//go:build integration

package chaos

import (
	"strings"
	"testing"
)

// A garbage collection would add a third to the CPU time of this command.
func TestStartCollectsNoGarbage(t *testing.T) {
	r := godwit(t, environment(t, "GOGC=100", "GODEBUG=gctrace=1"), "version")
	if r.code != 0 || strings.Contains(r.stderr, "gc 1 ") {
		t.Errorf("godwit version = %+v, want exit code 0 and no collection", r)
	}
}
