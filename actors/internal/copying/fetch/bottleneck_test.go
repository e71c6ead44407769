package fetch

import (
	"testing"
	"time"
)

func TestFind(t *testing.T) {
	for name, tc := range map[string]struct {
		waits        waits
		full, upload bool
		want         Bottleneck
	}{
		"just begun":                       {want: LimitUnknown},
		"slow server":                      {waits: waits{Source: 9, Destination: 1}, want: Source},
		"slow disk":                        {waits: waits{Source: 1, Destination: 2}, want: Destination},
		"slow disk, all connections":       {waits: waits{Source: 1, Destination: 2}, full: true, want: Destination},
		"own limit":                        {waits: waits{Source: 1, Rate: 8, Link: 1}, want: Rate},
		"own limit, all connections":       {waits: waits{Source: 1, Rate: 8}, full: true, want: Rate},
		"link":                             {waits: waits{Source: 1, Link: 3, Rate: 2}, want: Link},
		"few connections":                  {waits: waits{Source: 9}, full: true, want: Connections},
		"upload to a slow server":          {waits: waits{Destination: 9, Source: 1}, upload: true, want: Destination},
		"upload over few connections":      {waits: waits{Destination: 9}, full: true, upload: true, want: Connections},
		"upload from a slow disk":          {waits: waits{Source: 9, Destination: 1}, full: true, upload: true, want: Source},
		"limits come first when all equal": {waits: waits{Source: 1, Destination: 1, Rate: 1, Link: 1}, want: Rate},
	} {
		if got := findBottleneck(tc.waits, tc.full, tc.upload); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

// TestRecent has a transfer be slowed down by its source, and then by its disk.
func TestRecent(t *testing.T) {
	var r RecentSamples
	at := time.Unix(1000, 0)
	look := func(times int, s waitSample, perSecond int64) {
		for range times {
			at = at.Add(200 * time.Millisecond)
			s.At = at
			s.Bytes = r.last.Bytes + perSecond/5
			r.add(s)
		}
	}
	want := func(w BottleneckReport) {
		t.Helper()
		got := r.Report(8, false)
		if off := got.PerSecond - w.PerSecond; max(off, -off) > 100 {
			t.Errorf("%d bytes per second, want %d", got.PerSecond, w.PerSecond)
		}
		got.PerSecond = w.PerSecond
		if got != w {
			t.Errorf("%+v, want %+v", got, w)
		}
	}
	want(BottleneckReport{})
	look(50, waitSample{}, 0) // it is queued
	look(1, waitSample{Connections: 1}, 0)
	want(BottleneckReport{Connections: 1})
	look(10, waitSample{Connections: 4, Source: 3}, 1000)
	want(BottleneckReport{PerSecond: 1000, Connections: 4, Limit: Source})
	look(60, waitSample{Connections: 2}, 5000)
	want(BottleneckReport{PerSecond: 5000, Connections: 2, Limit: Destination})
	look(60, waitSample{Connections: 8, Source: 8}, 0)
	want(BottleneckReport{Connections: 8, Limit: Connections})
}
