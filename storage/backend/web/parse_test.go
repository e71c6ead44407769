package web

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

func TestParseContentRange(t *testing.T) {
	for s, want := range map[string]*contentRange{
		"bytes 0-4/5": {0, 4, 5},
		"Bytes 2-2/3": {2, 2, 3},
		"bytes 0-4/*": {0, 4, -1},
		"bytes */5":   {-1, -1, 5},
		"bytes 0-9223372036854775805/9223372036854775806": {0, 1<<63 - 3, 1<<63 - 2},
		"bytes */*":                      nil,
		"bytes 0-5/5":                    nil,
		"bytes 4-3/5":                    nil,
		"bytes -1-3/5":                   nil,
		"bytes +1-3/5":                   nil,
		"bytes 1-/5":                     nil,
		"bytes 0-4":                      nil,
		"bytes=0-4/5":                    nil,
		"bytes  0-4/5":                   nil,
		"bytes 0-4/5 ":                   nil,
		"items 0-4/5":                    nil,
		"bytes 0-4/5,6":                  nil,
		"bytes 0x0-4/5":                  nil,
		"bytes 0-4/9223372036854775807":  nil,
		"bytes 0-4/99999999999999999999": nil,
		"":                               nil,
	} {
		got, ok := parseContentRange(s)
		if ok != (want != nil) || (ok && got != *want) {
			t.Errorf("parseContentRange(%q) = %+v, %t; want %+v, %t", s, got, ok, want, want != nil)
		}
	}
}

func FuzzParseContentRange(f *testing.F) {
	f.Add("bytes 0-4/5")
	f.Add("bytes */5")
	f.Add("bytes 1-2/*")
	f.Fuzz(func(t *testing.T, s string) {
		r, ok := parseContentRange(s)
		if !ok {
			return
		}
		if r.First < 0 {
			if r.First != -1 || r.Last != -1 || r.Total < 0 {
				t.Fatalf("parseContentRange(%q) = %+v, want First and Last -1 and a known Total for a value without a range",
					s, r)
			}
			return
		}
		if r.Last < r.First || (r.Total >= 0 && r.Last >= r.Total) || r.Last-r.First+1 <= 0 {
			t.Fatalf("parseContentRange(%q) = %+v, want a range of positive length that ends before a known Total", s, r)
		}
	})
}

func TestContentRangeReadsWhatServersWrite(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		total := rapid.Int64Range(1, 1<<62).Draw(t, "total")
		last := rapid.Int64Range(0, total-1).Draw(t, "last")
		firstByte := rapid.Int64Range(0, last).Draw(t, "first")
		r, ok := parseContentRange(fmt.Sprintf("bytes %d-%d/%d", firstByte, last, total))
		if !ok || r != (contentRange{firstByte, last, total}) {
			t.Fatalf("parseContentRange = %+v, %t; want %+v, true", r, ok, contentRange{firstByte, last, total})
		}
	})
}
