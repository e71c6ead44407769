package speedtest

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// environment is the process environment at startup, before TestMain modifies it.
var environment = os.Environ()

// Fork lets a top-level test run in parallel although it sets variables or changes the working folder. It runs
// the test in a copy of the test binary and returns true, after which the caller returns. In that copy it returns
// false, and the caller continues with the test.
//
// Fork also returns false if tests were chosen with -run, or if coverage or races are measured, so a debugger or a
// profile sees the test itself. The cache of test results does not see which files the copy reads, so a test that
// reads files of the repository must not call Fork.
func Fork(t *testing.T) bool {
	t.Helper()
	if testFlag("run") != "" || testing.CoverMode() != "" || Race {
		return false
	}
	t.Parallel()
	output, err := runCopy(t)
	switch {
	case err != nil:
		t.Errorf("%v\n%s", err, output)
	case strings.Contains(output, "\n--- SKIP: "+t.Name()+" "):
		t.Skip(output)
	case !strings.Contains(output, "\n--- PASS: "+t.Name()+" "):
		t.Errorf("the copy of the test binary has not run the test\n%s", output)
	}
	return true
}

func runCopy(t *testing.T) (output string, err error) {
	program, err := os.Executable()
	if err != nil {
		return "", err
	}
	args := []string{
		"-test.v",
		"-test.run=^" + regexp.QuoteMeta(t.Name()) + "$",
		"-test.skip=" + testFlag("skip"),
	}
	// Give the child process a shorter timeout than ours. Otherwise a hung child would outlive this process and its
	// stack traces would be lost.
	if deadline, ok := t.Deadline(); ok {
		timeout := time.Until(deadline) * 9 / 10
		args = append(args, "-test.timeout="+timeout.String())
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = environment
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func testFlag(name string) string { return flag.Lookup("test." + name).Value.String() }
