package telemetry

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func (m *Meter) hostSeries(t *testing.T) map[string]float64 {
	t.Helper()
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]float64{}
	for _, f := range families {
		for _, s := range f.GetMetric() {
			if name, ok := strings.CutPrefix(f.GetName(), "godwit_host_"); ok {
				out[name+" "+s.GetLabel()[0].GetValue()] = s.GetCounter().GetValue()
			}
		}
	}
	return out
}

// TestHostsAreBounded uses many hosts, and checks that the most used hosts have series.
func TestHostsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMeter("v")
		for i := range 2 * knownHosts {
			m.Received("default", fmt.Sprint("h", i), 1<<20)
		}
		if got := m.hostSeries(t); len(got) != 3*(shownHosts+1) || got["bytes_total other"] != (2*knownHosts-shownHosts)<<20 {
			t.Fatalf("%d series, %v", len(got), got)
		}
		for range 30 {
			m.Received("default", "large", 1<<30)
			time.Sleep(time.Minute)
		}
		m.Sent("default", "large", 1)
		got := m.hostSeries(t)
		if len(got) > 3*(shownHosts+1) || got["bytes_total large"] == 0 {
			t.Errorf("%d series, %v", len(got), got)
		}
	})
}

// TestThrottledSecondsOverlap checks two transfers that get the same backoff from their host.
func TestThrottledSecondsOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMeter("v")
		m.HostFailed("a", 10*time.Second)
		time.Sleep(4 * time.Second)
		m.HostFailed("a", 10*time.Second)
		m.HostFailed("a", 0)
		if got := m.hostSeries(t); got["throttled_seconds_total a"] != 14 || got["errors_total a"] != 3 {
			t.Errorf("the series of the host are %v, want 14 throttled seconds and 3 errors", got)
		}
	})
}
