package speedtest

import (
	"errors"
	"fmt"
	"os"
	"testing"
)

// repeatVariable is the environment variable that names a file listing the tests skipped or shortened in the default
// tier. Each line holds a package directory and a test name, separated by a tab. In the integration tier, .ci/run
// reruns only these tests.
const repeatVariable = "GODWIT_TEST_REPEAT"

// packageDir is the working directory before any test changes it.
var packageDir, _ = os.Getwd()

// repeatWithTag records that the test should be rerun with the integration build tag.
func repeatWithTag(tb testing.TB) {
	tb.Helper()
	// Reading the variable makes it part of the go test cache key, so a cached result cannot cause a test to be missing
	// from a new list.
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
