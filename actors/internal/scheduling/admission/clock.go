package admission

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/clock"
)

const (
	// clockInterval is how soon a jump of the wall clock is announced.
	clockInterval = 5 * time.Second
	// minJump is the largest difference between the two clocks that is ignored.
	minJump = time.Second
)

// Clock is the wall clock of a node, and the only place that notices when it jumps. It is safe for concurrent use.
type Clock struct {
	// Now returns the wall clock time. Tests may replace it before the clock is used.
	Now func() time.Time
	// Networks, if not nil, returns the networks that the machine is on.
	Networks func() []netip.Prefix

	mu sync.Mutex
	// wall and monotonic are the last reading. The monotonic clock stops during sleep, and cannot be set.
	wall, monotonic time.Time
	gaps            clock.Gaps
	// jumped is set until Watch announces the jump.
	jumped atomic.Bool
}

// Read returns the current time, and the gaps until then. It looks for a jump itself, because an attempt that was
// interrupted by sleep fails before the jump is announced.
func (c *Clock) Read() (time.Time, clock.Gaps) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.Now()
	monotonic := time.Now()
	wall := now.Round(0)
	expected := c.wall.Add(monotonic.Sub(c.monotonic))
	if c.wall.IsZero() {
		c.gaps = clock.Gaps{{To: wall}}
	} else if wall.Sub(expected).Abs() > minJump {
		c.gaps = c.gaps.After(expected, wall)
		c.jumped.Store(true)
	}
	c.wall = wall
	c.monotonic = monotonic
	return now, c.gaps
}

// Watch calls jumped after each jump of the wall clock and each change of network, until ctx is done. Reconnecting to
// the same network does not count as a change.
func (c *Clock) Watch(ctx context.Context, jumped func(clock.Jumped)) {
	var known []netip.Prefix
	isNew := func(network netip.Prefix) bool { return !slices.Contains(known, network) }
	for {
		var msg clock.Jumped
		if c.Networks != nil {
			if now := c.Networks(); slices.ContainsFunc(now, isNew) {
				msg.NewNetwork = known != nil
				known = now
			}
		}
		c.Read()
		if c.jumped.Swap(false) || msg.NewNetwork {
			jumped(msg)
		}
		if retry.Sleep(ctx, retry.Align(clockInterval)) != nil {
			return
		}
	}
}
