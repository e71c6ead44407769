package errcode

import "testing"

func TestRetry(t *testing.T) {
	for _, c := range []struct {
		class             Class
		failures, retries int
		want              bool
	}{
		{Transient, 1, 0, false},
		{Transient, 1, 1, true},
		{Transient, 2, 1, false},
		{Restart, 1, 1, true},
		{Permanent, 1, 10, false},
		{Refused, 1, 10, false},
	} {
		if got := Retry(c.class, c.failures, c.retries); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
