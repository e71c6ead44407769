package speedtest

import (
	"errors"
	"fmt"
	"os"
	"testing"
)

// repeatVariable names a file that lists the tests which the default tier skipped or shortened. Each line has a
// package's folder, a tab and a test's name. In the integration tier, .ci/run repeats these and omits the others.
const repeatVariable = "GODWIT_TEST_REPEAT"

// packageDir is the working directory before any test changes it.
var packageDir, _ = os.Getwd()

// repeatWithTag records that the test checks more with the tag integration.
func repeatWithTag(tb testing.TB) {
	tb.Helper()
	// The variable is part of the test cache's key, so a cached result cannot leave a new list incomplete.
	path := os.Getenv(repeatVariable)
	if path == "" {
		return
	}
	list, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		tb.Fatal(err)
	}
	_, err = fmt.Fprintf(list, "%s\t%s\n", packageDir, topLevelName(tb))
	if err = errors.Join(err, list.Close()); err != nil {
		tb.Fatal(err)
	}
}
