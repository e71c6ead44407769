package speedtest

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// Tier says how much the tests check. Each tier includes those before it.
type Tier int

// The tiers, and the commands that choose them.
const (
	TierShort   Tier = iota // go test -short: no other processes
	TierDefault             // go test: only what needs nothing but Go
	TierAll                 // GODWIT_TEST_ALL=1: also real servers, the browser and other programs
	TierLong                // GODWIT_TEST_LONG=1: also what takes minutes
)

// Current returns the tier of this run.
func Current() Tier { return tierOf(testing.Short(), os.Getenv) }

func tierOf(short bool, getenv func(string) string) Tier {
	switch {
	case short:
		return TierShort
	case getenv("GODWIT_TEST_LONG") == "1":
		return TierLong
	case getenv("GODWIT_TEST_ALL") != "":
		return TierAll
	}
	return TierDefault
}

// Slow skips a test with -short. It marks a test that starts a process, or takes about a second.
func Slow(tb testing.TB) {
	tb.Helper()
	if Current() < TierDefault {
		tb.Skip("slow: run without -short")
	}
}

// Full skips a test unless GODWIT_TEST_ALL is set. It marks a test that needs a program other
// than Go, or takes a few seconds.
func Full(tb testing.TB) {
	tb.Helper()
	if Current() < TierAll {
		tb.Skip("set GODWIT_TEST_ALL=1")
	}
}

// Long skips a slow test unless GODWIT_TEST_LONG is 1. The test function itself must call it, because
// that is how .ci/run finds the test.
func Long(tb testing.TB) {
	tb.Helper()
	if Current() < TierLong {
		tb.Skip("long: set GODWIT_TEST_LONG=1")
	}
}

// Cases returns the number of cases of a random test: few by default, a quarter of them with
// -short, and more in the higher tiers.
func Cases(few, all, long int) int {
	switch Current() {
	case TierShort:
		return max(few/4, 1)
	case TierAll:
		return Size(all, few)
	case TierLong:
		return long
	}
	return few
}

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

// Linux skips a test on other systems. The argument need is what only Linux has, such as "/proc".
func Linux(tb testing.TB, need string) {
	tb.Helper()
	if runtime.GOOS != "linux" {
		tb.Skipf("the test needs Linux, for %s", need)
	}
}

// Missing skips a test because a program is missing. With GODWIT_TEST_ALL=1 it fails the test
// instead, so that a skip is not mistaken for a pass.
func Missing(tb testing.TB, why any) {
	tb.Helper()
	if os.Getenv("GODWIT_TEST_ALL") != "" {
		tb.Fatal(why)
	}
	tb.Skip(why)
}
