package explain

import (
	"strings"
	"testing"

	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// running is a transfer of which a quarter is done, at 1 MiB/s.
func running(r progress, change func(*request.Spec)) string {
	s := &transfer.State{Phase: transfer.PhaseRunning, Spec: request.Spec{Source: place.EndAt("http://h/x")}}
	s.Gen.Number = 1
	s.Gen.Plan = parts.Plan{Size: 400 << 20, PartSize: 100 << 20}
	s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 100 << 20})
	if change != nil {
		change(&s.Spec)
	}
	r.Host = "h"
	r.PerSecond = 1 << 20
	return strings.Join(reasons(s, "", r), "\n")
}

func TestRunning(t *testing.T) {
	with := func(limit fetch.Bottleneck, connections int) progress {
		return progress{BottleneckReport: fetch.BottleneckReport{Limit: limit, Connections: connections}}
	}
	link := with(fetch.Link, 1)
	link.Link = "lte"
	for _, tc := range []struct {
		running progress
		change  func(*request.Spec)
		want    string
	}{
		{with(fetch.LimitUnknown, 0), nil, "the transfer is running"},
		{with(fetch.Source, 2), nil, "the transfer is running: 1.0 MiB/s over 2 connections, about 5m1s left\nthe speed is limited by the server h or the network path to it"},
		{with(fetch.Destination, 1), nil, "the destination storage"},
		{with(fetch.Rate, 1), func(s *request.Spec) { s.RateLimit = 1 << 20 }, "the transfer's rate limit of 1.0 MiB/s (--limit-rate)"},
		{link, nil, "network link lte, which"},
		{with(fetch.Link, 1), nil, "the node's rate limit"},
		{with(fetch.Connections, 2), nil, "the number of connections to h, which all transfers share (--host-connections)"},
		{with(fetch.Connections, 2), func(s *request.Spec) { s.Connections = 2 }, "the network path to it; more connections may help (--connections)"},
		{with(fetch.Destination, 1), func(s *request.Spec) { s.Direction = request.Upload }, "the server h or the network path to it"},
		{with(fetch.Source, 1), func(s *request.Spec) { s.Direction = request.Upload }, "the source storage"},
	} {
		if got := running(tc.running, tc.change); !strings.HasSuffix(got, tc.want) && !strings.Contains(got, "the speed is limited by "+tc.want) {
			t.Errorf("%q, want %q", got, tc.want)
		}
	}
}

func TestTimeLeft(t *testing.T) {
	s := &transfer.State{Phase: transfer.PhaseRunning}
	for want, tc := range map[string]struct{ size, inFlight, rate int64 }{
		"10 B/s over 1 connection, about 11s left":      {100, 0, 10},
		"11 B/s over 1 connection, about 5s left":       {100, 50, 11},
		"12 B/s over 1 connection":                      {100, 100, 12},
		"13 B/s over 1 connection":                      {content.UnknownSize, 0, 13},
		"0 B/s over 1 connection":                       {100, 0, 0},
		"1 B/s over 1 connection, about 8760h0m0s left": {1 << 60, 0, 1},
	} {
		s.Spec.Size = tc.size
		r := progress{BottleneckReport: fetch.BottleneckReport{PerSecond: tc.rate, Connections: 1}, InFlight: tc.inFlight}
		if got := r.speed(s); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
