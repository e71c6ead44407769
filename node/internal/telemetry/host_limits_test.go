package telemetry

import (
	"fmt"
	"testing"

	"godwit/transfer/hostlimit"
)

func TestOnlyTheBusiestHostsShowTheirLimits(t *testing.T) {
	var hosts []hostlimit.Status
	for i := range shownHosts + 3 {
		hosts = append(hosts, hostlimit.Status{
			Host:        hostlimit.Key(fmt.Sprint("h", i)),
			Allowed:     hostlimit.Limits{Connections: 32},
			Connections: i,
		})
	}
	hosts[0].Waiting = []hostlimit.Waiting{{Jobs: 50}}
	loads := loadsByLabel(hosts)
	if len(loads) != shownHosts+1 || loads["h0"] == nil {
		t.Errorf("got %d labels and %v for h0, want %d with h0", len(loads), loads["h0"], shownHosts+1)
	}
	if got := loads[otherHosts]; got.connections != 1+2+3 || got.allowed.Connections != 0 {
		t.Errorf("the other hosts have %+v, want 6 connections and no limit", got)
	}
}
