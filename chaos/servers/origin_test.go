package servers

import "testing"

func TestRangeOf(t *testing.T) {
	for _, tc := range []struct {
		text        string
		first, last int64
		ok          bool
	}{
		{"bytes=0-", 0, 99, true},
		{"bytes=10-19", 10, 19, true},
		{"bytes=90-200", 90, 99, true},
		{"bytes=100-", 0, 0, false},
		{"bytes=x-", 0, 0, false},
		{"bytes=5-4", 5, 4, false},
	} {
		first, last, ok := rangeOf(tc.text, 100)
		if ok != tc.ok || (ok && (first != tc.first || last != tc.last)) {
			t.Errorf("%s: %d to %d, %v", tc.text, first, last, ok)
		}
	}
}
