package syncactor_test

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestWaitingModel holds up a mirror or a move by an outage, a crash or a pause, and lets a user change the folders
// meanwhile. The work must then do what is left of its order without destroying anything newer. A new request must
// have its usual result.
func TestWaitingModel(t *testing.T) {
	t.Parallel()
	playWaitingCases(t, speedtest.Cases(t, 12, 100, speedtest.Sample(1000)), false)
}

// TestWaitingModelWithLargeFiles does the same with a file that has a transfer of its own.
func TestWaitingModelWithLargeFiles(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	playWaitingCases(t, speedtest.Cases(t, 2, 8, speedtest.Sample(200)), true)
}

// A run of a move ends in an outage, and a user rewrites its large source with the same size. The transfer of that
// file then copies the new content, and the next run finds a copy that equals the source.
func TestWaitingModelWithRewrittenLargeSource(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	playSeed(t, 63, func(r *randomCase) { newWaitingCase(r, true).play() })
}

func playWaitingCases(t *testing.T, cases int, large bool) {
	var waited, disturbed, restarts int
	play := func(r *randomCase) {
		c := newWaitingCase(r, large)
		c.play()
		restarts += c.Lives - 1
		if c.waited {
			waited++
		}
		if c.waited && c.isDisturbed() {
			disturbed++
		}
	}
	for seed := range seedtest.Seeds(cases) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { playSeed(t, seed, play) })
	}
	t.Logf("%d cases, of which %d have waited, %d of them while a user made changes", cases, waited, disturbed)
	if !t.Failed() && (disturbed < cases/4 || restarts < cases/50) {
		t.Error("too little has happened to test anything")
	}
}

// folders has the files of both ends at one time.
type folders struct{ source, destination files }

// waitingCase is one mirror or move with its history.
type waitingCase struct {
	*randomCase
	waitingNode
	from, to modelPlace
	spec     plan.Spec
	cause    waitCause
	// names are the paths that the source may have. With large, the first is that of a large file.
	names []string
	large bool
	// own has the copies that an earlier order has left.
	own files
	// ordered, stopped and changed are the folders at the request, when the work was held up, and after the user's changes.
	ordered, stopped, changed folders
	// recorded has the copies that arrived long enough before the stop for the node to know of them.
	recorded map[string]bool
	// written has the files that the user has written during the wait.
	written folders
	// waited means that the work was still unfinished at the end of the wait.
	waited bool
}

func newWaitingCase(r *randomCase, large bool) *waitingCase {
	c := &waitingCase{
		randomCase: r,
		cause:      pick(r, byOutage, byOutage, byCrash, byCrash, byPause),
		names:      []string{"a", "b", "c", "d/e", "d/f", "g/h"},
		large:      large,
		recorded:   map[string]bool{},
		written:    folders{files{}, files{}},
	}
	if large {
		c.names = c.names[:3]
	}
	c.onDemand = c.cause != byOutage || c.chance(2)
	c.latency = pick(c, time.Millisecond, 300*time.Millisecond)
	moves := c.chance(3)
	fake := s3test.NewServer(r.T)
	c.from = c.choosePlace("from", fake)
	c.to = c.choosePlace("to", fake)
	// The status times of local files are real, and so decades ahead of the virtual clock. That leaves only the
	// source of a mirror, whose times do not count.
	if !moves && c.chance(3) {
		c.from = localPlace{c.T, c.TempDir()}
	}
	c.chooseSettings(moves)
	return c
}

func (c *waitingCase) chooseSettings(moves bool) {
	spec := plan.Spec{Name: "s"}
	spec.Template = request.Spec{Source: place.EndAt(c.from.url()), Destination: place.EndAt(c.to.url()), Retries: 2}
	if c.cause == byOutage || c.chance(2) {
		spec.Template.RetryFor = 14 * 24 * time.Hour
	}
	if moves {
		spec.RemoveSource = true
		spec.StableFor = new(time.Duration(0))
		spec.IfExists = request.IfExistsOverwrite
	} else {
		spec.Delete = pick(c, "", plan.DeleteOwn, plan.DeleteAll, plan.DeleteAll)
	}
	spec, invalid := plan.Normalize(spec)
	if invalid != nil {
		c.Fatalf("Normalize of the drawn sync: %v", invalid)
	}
	c.spec = spec
	c.tell("from %s to %s, move %t, delete %q, retry for %v, on demand %t, latency %v",
		c.from.url(), c.to.url(), moves, spec.Delete, spec.Template.RetryFor, c.onDemand, c.latency)
}

func (c *waitingCase) play() {
	c.start()
	c.prepare()
	c.ordered = c.look("at the request")
	c.holdUp()
	c.stopped = c.look("at the stop")
	systemtest.Pass(pick(c, 5*time.Second, 3*time.Minute))
	for range pick(c, 0, 1, 1, 2, 4) {
		c.userActs()
	}
	c.changed = c.look("after the user's changes")
	systemtest.Pass(pick(c, 0, time.Minute))
	c.release()
	c.checkOldOrder(c.awaitResult())

	systemtest.Pass(time.Minute)
	before := c.look("at the new request")
	c.request(c.chance(2))
	c.checkNewOrder(before, c.awaitResult())
}
