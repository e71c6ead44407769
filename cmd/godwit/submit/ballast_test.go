package submit

import (
	"math"
	"runtime/debug"
	"testing"
)

func TestNoBallastUnderMemoryLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	if len(ballast(1)) == 0 {
		t.Error("there is no ballast without a limit")
	}
	debug.SetMemoryLimit(1 << 40)
	if size := len(ballast(1)); size > 0 {
		t.Errorf("%d bytes of ballast count toward the limit", size)
	}
}
