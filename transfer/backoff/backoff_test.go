package backoff

import (
	"math"
	"testing"
	"time"
)

func TestDelay(t *testing.T) {
	for _, tc := range []struct {
		first, longest time.Duration
		attempt        int
		want           time.Duration
	}{
		{time.Second, time.Minute, 0, time.Second},
		{time.Second, time.Minute, 1, time.Second},
		{time.Second, time.Minute, 2, 2 * time.Second},
		{time.Second, time.Minute, 6, 32 * time.Second},
		{time.Second, time.Minute, 7, time.Minute},
		{time.Second, time.Minute, math.MaxInt, time.Minute},
		{time.Minute, time.Second, 1, time.Second},
		{3, 7, 2, 6},
		{time.Second, NoLimit, 11, 1024 * time.Second},
		{time.Second, NoLimit, 40, NoLimit},
	} {
		if got := Delay(tc.first, tc.longest, tc.attempt); got != tc.want {
			t.Errorf("Delay(%v, %v, %d) = %v, want %v", tc.first, tc.longest, tc.attempt, got, tc.want)
		}
	}
}
