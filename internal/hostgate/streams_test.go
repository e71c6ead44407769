package hostgate

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/hostlimit"
)

// enterStreams admits streams until one has to wait.
func enterStreams(ctx context.Context) (passes []*Pass) {
	for {
		brief, cancel := context.WithTimeout(ctx, time.Second)
		p, err := Enter(brief, Request{MayStream: true})
		cancel()
		if err != nil {
			return passes
		}
		p.AllowStreams(hostlimit.ServerStreams)
		passes = append(passes, p)
	}
}

func TestStreamsShareOnlyADefaultLimit(t *testing.T) {
	for share, want := range map[Share]int{{Connections: 3}: 12, {Connections: 3, Stated: true}: 3} {
		synctest.Test(t, func(t *testing.T) {
			gates := withShare(share)
			got := len(enterStreams(gates.Context(t.Context(), read)))
			if inUse := gates.UsageOf(host).InUse; got != want || inUse != 3 {
				t.Errorf("%+v admits %d streams as %d connections, want %d as 3", share, got, inUse, want)
			}
		})
	}
}

func TestStreamsLeaveAConnectionToOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withShare(Share{Connections: 3}).Context(t.Context(), read)
		streams := enterStreams(ctx)
		streams[0].Leave()
		enterAfter(ctx, t, 0)
		if got := streams[1].StreamConns(); got != 2 {
			t.Errorf("streams may use %d of 3 connections beside another request, want 2", got)
		}
		streams[2].Unshare()
		if got := streams[1].StreamConns(); got != 1 {
			t.Errorf("streams may use %d of 3 connections beside a large response too, want 1", got)
		}
	})
}
