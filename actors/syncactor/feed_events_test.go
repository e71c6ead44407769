package syncactor_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"godwit/syncs"
)

func TestEachRunOfAnOutboxTriesItsOpenEvents(t *testing.T) {
	for _, outage := range []time.Duration{40 * time.Minute, 90 * time.Hour} {
		t.Run(outage.String(), func(t *testing.T) {
			inFeed(t, func(in *inbox) {
				in.sweeps = false
				in.status = http.StatusServiceUnavailable
				in.put("a")
				in.start()
				in.request()
				in.put("b")
				in.want(in.request(), syncs.StatusSucceeded, "a b", "")
				in.after(outage)
				in.change(func() { in.status = http.StatusOK })
				in.request()
				in.change(func() { slices.Sort(in.named) })
				in.want(in.after(0), syncs.StatusSucceeded, "a b", "a b")
				in.request()
				if state, err := in.sys.Syncs().Get(in.Context(), "s"); err != nil || len(state.OpenEvents) > 0 {
					in.Errorf("the sync is %+v, %v; want no open events", state, err)
				}
			})
		})
	}
}
