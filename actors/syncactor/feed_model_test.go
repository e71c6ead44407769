package syncactor_test

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// TestFeedModel plays the cases of [TestMoveModel] for an outbox that keeps its source.
func TestFeedModel(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	var arrivals, deaths, stops atomic.Int64
	cases := playCases(t, func(r *randomCase) {
		c := playFeed(r)
		arrivals.Add(int64(len(c.arrivals)))
		deaths.Add(int64(c.Lives - 1 - c.stops))
		stops.Add(int64(c.stops))
	})
	t.Logf("%d cases with %d arrivals, %d deaths and %d stops", cases, arrivals.Load(), deaths.Load(), stops.Load())
	// The race detector gets only four cases, which may all lack a stop.
	lacksStops := !speedtest.Race && 4*stops.Load() < int64(cases)
	if !t.Failed() && (arrivals.Load() < int64(cases) || 4*deaths.Load() < int64(cases) || lacksStops) {
		t.Error("too little has happened to test anything")
	}
}

func playFeed(r *randomCase) *moveCase {
	c := newMoveCase(r)
	c.spec.RemoveSource = false
	c.spec.ArchiveDir = ""
	c.spec.Outbox = true
	spec, invalid := plan.Normalize(c.spec)
	if invalid != nil {
		c.Fatalf("Normalize of the feed: %v", invalid)
	}
	c.spec = spec
	c.allowStops()
	c.play()
	return c
}

// hasArrived reports whether a file of the source is the latest arrival of its name.
func (c *moveCase) hasArrived(source, text string) bool {
	for _, a := range slices.Backward(c.arrivals) {
		if a.name == arrivalDir+strings.TrimPrefix(source, inboxDir) {
			return a.text == text
		}
	}
	return false
}

// checkSourceKept is called after each step, with the files that the source had before it.
func (c *moveCase) checkSourceKept(before files) {
	if c.spec.IsFeed() && !maps.Equal(before, c.source) {
		c.violate("the feed has changed its source, which had %q", before)
	}
}

// rerunFeed is called when all files have arrived. Another run must not replace the copies that the consumer takes.
func (c *moveCase) rerunFeed() {
	c.consume()
	if status := c.run(nil); status != syncs.StatusSucceeded {
		c.violate("a run without new files is %s", status)
	}
	c.awaitEvents()
}
