package hostgate

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/hostlimit"
)

func TestDefaultLimitOfALogin(t *testing.T) {
	for _, c := range []struct{ login, stated, want int }{{0, 0, 32}, {8, 0, 8}, {16, 0, 16}, {8, 20, 20}, {8, 2, 2}} {
		synctest.Test(t, func(t *testing.T) {
			gates := New()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var admitted atomic.Int32
			for range 50 {
				go func() {
					call := gates.Context(ctx, Call{Host: "files.example", Connections: c.login})
					if pass, err := Enter(WithLimits(call, "work", hostlimit.Limits{Connections: c.stated}), Request{}); err == nil {
						defer pass.Leave()
						admitted.Add(1)
						time.Sleep(time.Millisecond)
						pass.Report(hostlimit.Served)
						<-ctx.Done()
					}
				}()
			}
			time.Sleep(time.Second)
			if got := int(admitted.Load()); got != c.want {
				t.Errorf("%+v: %d requests were admitted", c, got)
			}
		})
	}
}
