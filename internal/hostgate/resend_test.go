package hostgate

import (
	"testing"
	"time"

	"godwit/transfer/hostlimit"
)

func TestNoResendOnAFullLink(t *testing.T) {
	for name, tc := range map[string]struct {
		link *link
		want bool
	}{"full": {slowLink(), false}, "not full": {fastLink(), true}} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			w := &workload{link: tc.link, workers: 8, size: endless, rate: mbit / 4, writes: true}
			pass := enterAfter(gates.Context(t.Context(), Call{Host: w.host(0), Writes: true}), t, 0)
			defer pass.Leave()
			w.start(t, gates)
			time.Sleep(10 * time.Second)
			if got := pass.MayResend(); got != tc.want {
				t.Errorf("MayResend() = %v, want %v", got, tc.want)
			}
		}))
	}
}

func TestNoResendToABusyHost(t *testing.T) {
	for name, tc := range map[string]struct {
		share Share
		other hostlimit.Outcome
		after time.Duration
		want  bool
	}{
		"request rate":     {Share{Connections: 2, RequestRate: 100, Stated: true}, hostlimit.Served, 0, false},
		"refusal":          {Share{Connections: 2}, hostlimit.Unavailable, time.Second, false},
		"old refusal":      {Share{Connections: 2}, hostlimit.Unavailable, 2 * hostlimit.Memory, true},
		"connection limit": {Share{Connections: 2, Stated: true}, hostlimit.Served, 0, true},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			ctx := withShare(tc.share).Context(t.Context(), write)
			pass := enterAfter(ctx, t, 0)
			defer pass.Leave()
			other := enterAfter(ctx, t, 0)
			other.Report(tc.other)
			other.Leave()
			time.Sleep(tc.after)
			if got := pass.MayResend(); got != tc.want {
				t.Errorf("MayResend() = %v, want %v", got, tc.want)
			}
		}))
	}
}
