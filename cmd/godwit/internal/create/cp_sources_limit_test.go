package create

import (
	"strconv"
	"testing"

	"godwit/internal/speedtest"
)

func TestTargetsAreLimited(t *testing.T) {
	speedtest.Slow(t)
	all := targets{}
	for i := range maxTargets + 1 {
		if _, err := all.add(strconv.Itoa(i), origin{}); (err == nil) != (i < maxTargets) {
			t.Fatalf("file %d: %v", i+1, err)
		}
	}
}
