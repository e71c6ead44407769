package speedtest

import (
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Tier is a level of test thoroughness. Each tier includes all lower tiers.
type Tier int

// The test tiers, with the command that selects each one.
const (
	TierDefault     Tier = iota // go test: only what is quick, and needs nothing but Go
	TierIntegration             // go test -tags integration: also the suites of the whole program, real servers and the browser
	TierLong                    // GODWIT_TEST_LONG=1: also what takes minutes
)

// tagged reports whether the program was built with the integration build tag. It reads the build info instead of using
// a constant in a tagged file, which would make the go command compile all tests that import this package a second
// time.
var tagged = sync.OnceValue(func() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), "integration")
	})
})

// Current returns the tier of this test run. A test that does more in the integration tier must call [Full] or [Cases]
// instead; otherwise .ci/run does not rerun it in that tier.
func Current() Tier { return tierOf(tagged(), os.Getenv("GODWIT_TEST_LONG")) }

func tierOf(integration bool, long string) Tier {
	switch {
	case long == "1":
		return TierLong
	case integration:
		return TierIntegration
	}
	return TierDefault
}

// Slow is like [Full], but never skips the test under the race detector. Use it for tests that start a process or take
// about a second.
func Slow(tb testing.TB) {
	tb.Helper()
	if !Race {
		Full(tb)
	}
}

// Full skips a test in the default tier. It marks a test that needs a program other than Go, or takes a few seconds.
func Full(tb testing.TB) {
	tb.Helper()
	if Current() < TierIntegration {
		repeatWithTag(tb)
		tb.Skip("run with -tags integration")
	}
}

// Long skips a slow test unless GODWIT_TEST_LONG is 1. The test's name must end in _Long, because
// .ci/run selects long tests by name.
func Long(tb testing.TB) {
	tb.Helper()
	if !strings.HasSuffix(topLevelName(tb), "_Long") {
		tb.Fatal("the name of a long test must end in _Long")
	}
	if Current() < TierLong {
		tb.Skip("long: set GODWIT_TEST_LONG=1")
	}
}

// Cases returns how many cases a randomized test should run in the current tier.
func Cases(tb testing.TB, few, integration, long int) int {
	tb.Helper()
	switch Current() {
	case TierIntegration:
		return Size(integration, few)
	case TierLong:
		return long
	}
	if few != integration {
		repeatWithTag(tb)
	}
	return few
}

// Sample returns a tenth of the repetitions of a long test, which keeps .ci/run all short. With GODWIT_TEST_SEARCH=1,
// as in .ci/run search, it returns all of them.
func Sample(repetitions int) int {
	if isSearch() {
		return repetitions
	}
	return repetitions / 10
}

// SampleOf is like [Sample] for a few slow cases. The sample is the last n of them.
func SampleOf[T any](cases []T, n int) []T {
	if isSearch() {
		return cases
	}
	return cases[len(cases)-n:]
}

func isSearch() bool { return os.Getenv("GODWIT_TEST_SEARCH") == "1" }

// Program returns the path of a program that the test needs. It calls [Full], and [Missing] if
// the program is not on the PATH.
func Program(tb testing.TB, name string) string {
	tb.Helper()
	Full(tb)
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(tb, err)
	}
	return path
}

// Linux skips the test unless it is running on Linux. need names the required Linux feature, such as "/proc".
func Linux(tb testing.TB, need string) {
	tb.Helper()
	if runtime.GOOS != "linux" {
		tb.Skipf("the test needs Linux, for %s", need)
	}
}

// Missing skips a test because a program is missing. With the tag integration it fails the test
// instead, so that a skip is not mistaken for a pass.
func Missing(tb testing.TB, why any) {
	tb.Helper()
	if tagged() {
		tb.Fatal(why)
	}
	repeatWithTag(tb)
	tb.Skip(why)
}

func topLevelName(tb testing.TB) string {
	name, _, _ := strings.Cut(tb.Name(), "/")
	return name
}
