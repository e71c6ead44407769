package webtest

import (
	"os"
	"testing"
)

// Missing skips a test for want of a program. With GODWIT_TEST_ALL, where all are
// installed, it fails the test instead, so that nobody takes it for one that ran.
func Missing(tb testing.TB, why any) {
	tb.Helper()
	if os.Getenv("GODWIT_TEST_ALL") != "" {
		tb.Fatal(why)
	}
	tb.Skip(why)
}
