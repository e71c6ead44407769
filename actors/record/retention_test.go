package record

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestShelf checks that an ended record is kept for the full period, regardless of the clocks of
// its writer and its reader.
func TestShelf(t *testing.T) {
	const week, year = 7 * 24 * time.Hour, 365 * 24 * time.Hour
	now := time.Now()
	for name, tc := range map[string]struct{ ago, retention, left time.Duration }{
		"just ended":                          {0, week, week},
		"ended some days ago":                 {5 * 24 * time.Hour, week, 2 * 24 * time.Hour},
		"nearly over":                         {week - time.Second, week, time.Second},
		"over before anybody looked":          {week + time.Second, week, OverdueGrace},
		"read by a clock 5 years ahead":       {5 * year, week, OverdueGrace},
		"read by a clock 5 years ahead, soon": {5 * year, time.Hour, time.Hour},
		"written by a clock 5 years ahead":    {-5 * year, week, week},
		"written before the clock was set":    {50 * year, week, week},
		"written by a clock an hour ahead":    {-time.Hour, week, week},
	} {
		// Strip the monotonic reading, as a record does.
		finished := now.Add(-tc.ago).Round(0)
		kept := Retention{tc.retention, OverdueGrace}
		if left := expiryFrom(finished, now, kept).Sub(now); left.Round(time.Millisecond) != tc.left {
			t.Errorf("%s: kept for %v more, want %v", name, left, tc.left)
		}
	}
}

// TestBriefNodesDeleteWhatIsOverdue checks that brief nodes delete overdue records immediately,
// because they exit before any later deadline.
func TestBriefNodesDeleteWhatIsOverdue(t *testing.T) {
	const week = 7 * 24 * time.Hour
	kept := Retention{Period: week}
	now := time.Now()
	if due := expiryFrom(now.Add(-week-time.Second), now, kept); due.After(now) {
		t.Errorf("kept for %v more", due.Sub(now))
	}
	if due := expiryFrom(now.Add(-week+time.Second), now, kept); due.Sub(now).Round(time.Millisecond) != time.Second {
		t.Errorf("kept for %v, not for the second that is left", due.Sub(now))
	}
}

func TestShelfIsDecidedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Expiry
		began := time.Now()
		hour := Retention{Period: time.Hour}
		due := s.At(began, began, hour)
		time.Sleep(2 * time.Hour)
		if again := s.At(began, time.Now(), hour); !again.Equal(due) || again.After(time.Now()) {
			t.Errorf("due at %v, later at %v", due, again)
		}
		// It was retried and has ended again.
		if again := s.At(time.Now(), time.Now(), hour); time.Until(again) != time.Hour {
			t.Errorf("kept for %v after its second end", time.Until(again))
		}
	})
}

func TestSteady(t *testing.T) {
	now := time.Now()
	for _, tc := range []struct{ in, plain, wait time.Duration }{
		{-time.Hour, -time.Hour, -time.Hour},
		{time.Minute, time.Minute, time.Minute},
		{24 * time.Hour, 24 * time.Hour, 24 * time.Hour},
		{5 * 365 * 24 * time.Hour, 5 * 365 * 24 * time.Hour, 0},
	} {
		at := now.Add(tc.in).Round(0)
		if got := monotonic(at, now); !got.Equal(at) || (tc.in > 0 && !strings.Contains(got.String(), " m=")) {
			t.Errorf("%v: %v, want %v by the monotonic clock", tc.in, got, at)
		}
		if got := MonotonicWait(at, now, now); (tc.wait == 0 && !got.IsZero()) || (tc.wait != 0 && !got.Equal(at)) {
			t.Errorf("%v: waits until %v", tc.in, got)
		}
	}
}

func TestBackoffOfAnotherClock(t *testing.T) {
	now := time.Now()
	for ahead, want := range map[time.Duration]time.Duration{time.Second: 6 * time.Second, time.Hour: 0} {
		written := now.Add(ahead)
		if got := MonotonicWait(written.Add(5*time.Second), written, now).Sub(now); got != want {
			t.Errorf("a backoff of 5s from a clock that is %v ahead lasts %v, want %v", ahead, got, want)
		}
	}
}
