package admission

import (
	"fmt"
	"testing"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
)

func TestLeaseCountsStreamsAsConnections(t *testing.T) {
	s := newScheduler(100, hostlimit.ServerConnections)
	s.clustered = true
	now := time.Now()
	s.applyLease(lease{host: "h", connections: 5}, now)
	pass, err := hostgate.Enter(s.limiters.Context(t.Context(), hostgate.Call{Host: "h"}), hostgate.Request{MayStream: true})
	if err != nil {
		t.Fatal(err)
	}
	defer pass.Leave()
	pass.AllowStreams(hostlimit.ServerStreams)
	for i := range 30 {
		s.add(newRequest(fmt.Sprint(i)))
	}
	started := len(s.admit(now))
	if d := s.demand(s.host("h"), now); started != 20 || d.connections != 5 {
		t.Errorf("a lease of 5 connections starts %d jobs that are reported as %d connections, want 20 and 5", started, d.connections)
	}
}
