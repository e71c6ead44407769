//go:build integration

package nodes

import (
	"os/exec"
	"testing"

	"godwit/internal/speedtest"
)

func TestGoroutinesInheritTheirClock_Long(t *testing.T) {
	speedtest.Long(t)
	program, err := BuildWithClocks(t.Context(), t.TempDir(), "./testdata/clocks")
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), program).CombinedOutput()
	if got, want := string(out), "11110"; err != nil || got != want {
		t.Errorf("a child, three timers and the parent of a goroutine with a wrong clock are ahead by the hours %q (%v), want %q", got, err, want)
	}
}
