// Package seedtest provides the seed for all randomized tests. Importing it also seeds
// pgregory.net/rapid.
//
// The default seed is 1, which makes tests deterministic. With GODWIT_TEST_LONG=1, each test binary
// picks a random seed and prints it. GODWIT_TEST_SEED=N overrides both.
package seedtest

import (
	"flag"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"os"
	"strconv"

	_ "pgregory.net/rapid" // defines the flag rapid.seed
)

const variable = "GODWIT_TEST_SEED"

var seed uint64

func init() {
	var err error
	if seed, err = choose(os.Getenv, os.Stderr); err != nil {
		panic(err)
	}
	text := strconv.FormatUint(seed, 10)
	// Make the seed the default for package rapid. The command line is parsed later, so an explicit -rapid.seed still
	// takes precedence.
	if err := flag.Set("rapid.seed", text); err != nil {
		panic(err)
	}
	// Export the seed so that tests that re-execute the test binary use the same one.
	if err := os.Setenv(variable, text); err != nil {
		panic(err)
	}
}

// choose returns the seed to use based on the environment, and logs it if it was chosen at random. It never returns 0,
// because rapid would then pick its own seed.
func choose(getenv func(string) string, log io.Writer) (uint64, error) {
	if text := getenv(variable); text != "" {
		given, err := strconv.ParseUint(text, 10, 63)
		if err != nil || given == 0 {
			return 0, fmt.Errorf("%s must be a positive number, not %q", variable, text)
		}
		return given, nil
	}
	if getenv("GODWIT_TEST_LONG") != "1" {
		return 1, nil
	}
	drawn := 1 + rand.Uint64N(1<<62)
	fmt.Fprintf(log, "%s=%d\n", variable, drawn)
	return drawn, nil
}

// Seed returns the seed of this run.
func Seed() uint64 { return seed }

// Seeds yields the seeds of n cases: Seed, Seed+1 and so on. To repeat a case, set GODWIT_TEST_SEED
// to its seed.
func Seeds(n int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for i := range uint64(n) {
			if !yield(seed + i) {
				return
			}
		}
	}
}
