package syncactor_test

import (
	"context"
	"math/rand/v2"
	"time"
)

// The node is also stopped in order, as by SIGTERM. Unlike a death, that excuses no second copy.

// orderlyStops is the state of the stops of a case.
type orderlyStops struct {
	// stopDice is nil in a case without stops. It is separate from the other choices, so that the seeds of
	// earlier failures keep their meaning.
	stopDice *rand.Rand
	// stopRarity is the number of steps in which one stop is requested, or 0 for none.
	stopRarity int
	// stopped is set from the beginning of a stop until the next node starts, and stops counts them.
	stopped bool
	stops   int
}

func (c *moveCase) allowStops() { c.stopDice = rand.New(rand.NewPCG(c.seed, 1<<34)) }

func (c *moveCase) chooseStops() {
	if c.stopDice != nil {
		c.stopRarity = []int{0, 100, 40, 15}[c.stopDice.IntN(4)]
	}
}

// mayRequestStop requests a stop in one of so many calls. It is called before each step, which is then in flight
// when the stop begins, and after each arrival.
func (c *moveCase) mayRequestStop(rarity int) {
	if c.stopRarity != 0 && c.stopDice.IntN(rarity) == 0 && len(c.request) == 0 {
		c.request <- "stop"
	}
}

// stop stops the node, unless it is dead. The servers answer the remaining calls without further delays, because a
// stop does not wait for a server that hangs.
func (c *moveCase) stop() {
	if c.stopRarity == 0 || !c.postponeDeath() {
		return
	}
	c.tell("the node is stopped")
	c.stopped = true
	c.stops++
	c.faults.delay = never
	ctx, cancel := context.WithTimeout(c.Context(), 20*time.Second)
	defer cancel()
	var err error
	c.yield(func() { err = c.sys.Stop(ctx) })
	if err != nil {
		c.violate("the stop has failed: %v", err)
	}
	c.life.steps.Store(0)
	c.consume() // so that nothing shows the next node what has arrived
}

// postponeDeath reports whether the node is alive, and keeps it so.
func (c *moveCase) postponeDeath() bool {
	for left := c.life.steps.Load(); left > 0; left = c.life.steps.Load() {
		if c.life.steps.CompareAndSwap(left, never) {
			return true
		}
	}
	return false
}
