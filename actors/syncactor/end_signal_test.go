package syncactor_test

import (
	"testing"
	"time"

	"godwit/syncs"
)

// A watcher that is woken by the end of a run sees that end, and need not wait for its next poll.
func TestEndIsAnnounced(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		for range 2 {
			ended := f.syncs.NextEnd()
			f.mustSync(f.startSync())
			select {
			case <-ended:
			case <-time.After(time.Minute):
				f.Fatal("the end of the run is not announced")
			}
			if run := f.state().Last(); run.Status != syncs.StatusSucceeded {
				f.Fatalf("the run is %s after its end was announced", run.Status)
			}
		}
	})
}
