package syncactor_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func TestRequestedRunDoesNotEndAPause(t *testing.T) {
	inFeed(t, func(in *inbox) {
		in.spec.Every = time.Minute
		in.start()
		api := in.sys.Syncs()
		if _, err := api.Pause(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.put("a")
		in.want(in.request(), syncs.StatusSucceeded, "a", "a")
		in.put("b")
		if state, err := api.Run(in.Context(), "s", false, "b"); err != nil || !state.Paused {
			in.Fatalf("the sync is %+v, %v; want it paused", state, err)
		}
		in.want(in.after(time.Hour), syncs.StatusSucceeded, "a b", "a")

		in.change(func() { in.stalls = "b" })
		in.want(in.request(), syncs.StatusRunning, "a b", "a")
		if _, err := api.Pause(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.after(time.Minute)
		in.change(func() { in.stalls = "" })
		in.want(in.after(time.Hour), syncs.StatusPaused, "a b", "a")
		in.want(in.request(), syncs.StatusSucceeded, "a b", "a b")

		in.put("c")
		spec, _ := plan.Normalize(in.spec) // start has checked it
		if state, err := api.Create(in.Context(), &spec, true, true); err != nil || !state.Paused {
			in.Fatalf("after the repeated command, the sync is %+v, %v; want it paused", state, err)
		}
		in.want(in.after(time.Hour), syncs.StatusSucceeded, "a b c", "a b c")
	})
}
