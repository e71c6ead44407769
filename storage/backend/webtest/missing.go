package webtest

import (
	"os"
	"testing"
)

// Missing skips a test because a program is missing. With GODWIT_TEST_ALL, which is set where all
// programs are installed, it fails the test instead, so that a skip is not mistaken for a pass.
func Missing(tb testing.TB, why any) {
	tb.Helper()
	if os.Getenv("GODWIT_TEST_ALL") != "" {
		tb.Fatal(why)
	}
	tb.Skip(why)
}
