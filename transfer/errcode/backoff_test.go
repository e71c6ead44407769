package errcode

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
)

func TestBackoffStaysInItsBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		failures := rapid.IntRange(-1, 2000).Draw(t, "failures")
		random := rapid.Float64Range(0, 0.999999).Draw(t, "random")
		got := Backoff(failures, random)
		if got < 100*time.Millisecond || got > 5*time.Minute {
			t.Fatalf("%v after %d failures", got, failures)
		}
		if more := Backoff(failures+1, random); more < got {
			t.Fatalf("%v after %d failures, but %v after one more", got, failures, more)
		}
	})
}

func TestBackoffDoublesToFiveMinutes(t *testing.T) {
	const almostOne = 0.9999999
	for failures, want := range map[int]time.Duration{0: 1, 1: 1, 2: 2, 3: 4, 9: 256, 10: 300, 1000: 300} {
		if got := Backoff(failures, almostOne).Round(time.Millisecond); got != want*time.Second {
			t.Errorf("at most %v after %d failures, want %v", got, failures, want*time.Second)
		}
	}
}
