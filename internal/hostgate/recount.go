package hostgate

import (
	"errors"
	"fmt"
	"slices"

	"godwit/internal/invariants"
)

// recount verifies all limiters' counters against the queued and admitted requests. Only tests run it; see package
// invariants. The caller must hold the lock.
func (gs *Gates) recount() (items int, err error) {
	waiting := map[*limiter]int{}
	// A non-multiplexed request is counted by every limiter that applies to it, so it is enough to visit the requests
	// in the host's limiter.
	exclusive := map[*limiter]int{}
	var inUse int64
	for _, g := range gs.gates {
		items += 1 + len(g.logins) + len(g.queue) + len(g.shared.holders) + len(g.shared.conns)
		for _, p := range g.queue {
			err = errors.Join(err, invariants.Equal("queued request state", p.state, queued))
			for _, l := range p.limiters {
				waiting[l]++
			}
		}
		for _, p := range g.shared.holders {
			if p.gate != g || p.request.Multiplexed {
				continue
			}
			inUse++
			for _, l := range p.limiters {
				exclusive[l]++
			}
		}
	}
	for _, g := range gs.gates {
		wrong := g.shared.recount(waiting, exclusive)
		for _, l := range g.logins {
			wrong = errors.Join(wrong, l.recount(waiting, exclusive))
		}
		if wrong != nil {
			return items, fmt.Errorf("gate %q: %w", g.key, wrong)
		}
	}
	return items, errors.Join(err, invariants.Equal("connections in use", gs.inUse.Load(), inUse), gs.window.recount(gs))
}

// recount compares the counters of the congestion windows with the admitted requests.
func (w *nodeWindow) recount(gs *Gates) (err error) {
	if w == nil {
		return nil
	}
	total := 0
	for _, g := range gs.gates {
		requests := 0
		for _, p := range g.window.holders {
			if p.usesLink {
				requests++
			}
		}
		total += requests
		err = errors.Join(err, invariants.Equal("requests in a host's window", g.window.requests, requests))
	}
	return errors.Join(err, invariants.Equal("requests in the node's window", w.requests, total))
}

// recount verifies a limiter's counters against the given numbers of queued and non-multiplexed requests.
func (l *limiter) recount(waiting, exclusive map[*limiter]int) error {
	var bySide [sides]int
	var holders, streams int
	for _, p := range l.holders {
		if p.state != admitted {
			return errors.New("request holds a connection but was not admitted by the limiter")
		}
		bySide[p.call.Side]++
		if !p.request.Multiplexed {
			holders++
		}
		if p.isStream {
			streams++
		}
	}
	if slices.ContainsFunc(l.conns, func(c *Conn) bool { return !slices.Contains(c.limiters, l) }) {
		return errors.New("connection is still counted by a limiter after release")
	}
	return errors.Join(
		invariants.Equal("waiting requests", l.waiting, waiting[l]),
		invariants.Equal("holders", holders, exclusive[l]),
		invariants.Equal("streams", l.streams, streams),
		invariants.Equal("active requests by copy side", l.bySide, bySide),
	)
}
