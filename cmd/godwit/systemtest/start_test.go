//go:build integration || race

package systemtest

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
)

// TestInitializationAllocatesLittle limits the work that every command does before it starts.
func TestInitializationAllocatesLittle(t *testing.T) {
	if speedtest.Race {
		t.Skip("the race detector enlarges allocations")
	}
	const budget = 512 << 10
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = cloudtest.Environ(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("running the test binary with inittrace: %v: %s", err, trace)
	}
	total := 0
	for _, line := range regexp.MustCompile(`(?m)^init (godwit/\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1) {
		if strings.HasSuffix(line[1], "test") { // not part of the program
			continue
		}
		size, _ := strconv.Atoi(line[2]) // the pattern matches only digits
		total += size
		t.Log(line[0])
	}
	if total == 0 || total > budget {
		t.Errorf("the packages of this module allocate %d bytes, want 1 to %d", total, budget)
	}
}
