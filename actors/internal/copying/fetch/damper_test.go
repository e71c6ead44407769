package fetch

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
)

func TestShareGoesUpAndDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1024, false)
		var requests atomic.Int32
		r.source.Script = func(int, backend.Request) actorstest.Answer {
			requests.Add(1)
			return actorstest.Answer{Rate: 4 * partSize}
		}
		r.cfg.Connections = 2
		go r.fetch()
		defer r.run.Wait()
		defer r.run.Stop()
		share := func(n int, d time.Duration) int {
			r.run.Share(n, nil)
			<-time.After(d)
			open, _ := r.source.Active()
			return open
		}

		for range 15 {
			share(2, time.Second)
			share(1, time.Second)
		}
		if n := requests.Load(); n > 12 {
			t.Errorf("%d requests, want at most 12", n)
		}
		if open := share(2, maxDamping+stableTime); open != 2 {
			t.Errorf("%d connections with a steady share of 2", open)
		}
		share(1, time.Second)
		if open := share(2, minDamping); open != 2 {
			t.Errorf("%d connections soon after a single fall, want 2", open)
		}
	})
}
