package speedtest

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// outcome names the variable that tells TestForked how to end.
const outcome = "SPEEDTEST_OUTCOME"

func TestForked(t *testing.T) {
	if os.Getenv(outcome) == "" {
		t.Skip("only for TestForkReportsTheOutcome")
	}
	if Fork(t) {
		return
	}
	t.Chdir(t.TempDir()) // would panic in a parallel test
	switch os.Getenv(outcome) {
	case "fail":
		t.Error("failed on purpose")
	case "skip":
		t.Skip("skipped on purpose")
	case "exit":
		os.Exit(0)
	}
}

func TestForkReportsTheOutcome(t *testing.T) {
	Slow(t)
	if Race || testing.CoverMode() != "" {
		t.Skip("no test is forked")
	}
	for end, want := range map[string]string{"pass": "PASS", "fail": "FAIL", "skip": "SKIP", "exit": "FAIL"} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.skip", t.Name())
		cmd.Env = append(os.Environ(), outcome+"="+end)
		out, _ := cmd.CombinedOutput()
		for _, line := range []string{"\n=== PAUSE TestForked\n", "\n--- " + want + ": TestForked "} {
			if !strings.Contains(string(out), line) {
				t.Errorf("after %s, the output lacks %q:\n%s", end, line, out)
			}
		}
	}
}
