package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/retry"
)

// A store uses one server at a time, and all nodes must choose the same one. A server is identified by its start time:
// addresses move, one server can have several, and two promoted standbys can have the same timeline.
//
// Each new connection makes the choice again. It logs in at every address of every host, and leaves out standbys and
// former primaries. A former primary is a server whose state this store left behind to write to another one, or that
// has an older timeline than one that it wrote to. The rest are ranked by these criteria, the most important first:
//
//  1. The server has the store's tables.
//  2. It accepts writes. A read-only primary is thus the last resort, and serves only reads.
//  3. Nodes are connected to it.
//  4. It is the current server, or that server after a restart.
//
// The rank ignores the timeline, because a standby may be promoted while the primary still serves the cluster. If two
// servers share the best rank, the connection fails and names both. The current server's address is tried first, and
// usually meets all criteria, so that the others need no login.
//
// A server that could not be asked may be the best one. So the store does not change servers while one is out of
// connections, unless nodes use the new one. Nor does it leave an unreachable server just to open a spare connection.
//
// Open connections may lead elsewhere after a change, and a pooler can switch servers at any time. Each transaction
// therefore compares the start time, and has no effect on another server; the pool then reconnects. A spare connection
// is opened periodically, so that all nodes follow an address that moved while the former primary keeps running.
//
// The choice is kept only in memory, which lets an operator return to a former primary by restarting the nodes.

// watchInterval is how often a store checks where its addresses lead.
const watchInterval = 10 * time.Second

// primary chooses a store's server, and opens connections to it. It is safe for concurrent use.
type primary struct {
	cfg *Config
	// blocker is the result of findBlocker for the latest connection.
	blocker atomic.Value
	// connected is set while the store itself counts as a user of the chosen server, which the sessions behind a pooler
	// may not show. A broken connection clears it, because a failover may have gone unnoticed.
	connected atomic.Bool

	mu     sync.Mutex
	chosen server
	// used holds the servers on which the store could change the state, in the order in which it chose them.
	used []server
}

// candidate is a new connection to a primary.
type candidate struct {
	server
	conn    *pgconn.PgConn
	blocker string
}

// current returns the chosen server, which is the zero value before the first connection.
func (p *primary) current() server {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.chosen
}

// connect chooses a server, and returns a new connection to it.
func (p *primary) connect(ctx context.Context, spare bool) (*pgconn.PgConn, error) {
	before := p.current()
	endpoints, lookupErr := p.cfg.endpoints(ctx)
	var first []endpoint
	if i := slices.IndexFunc(endpoints, func(e endpoint) bool { return e.address == before.address }); i >= 0 {
		first = append(first, endpoints[i])
		endpoints = slices.Delete(endpoints, i, i+1)
	}
	// With a long connect_timeout, a silent host would make every request time out although a primary has answered.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limitWait := func() { time.AfterFunc(connectTimeout, cancel) }
	found, err := p.visit(ctx, first, limitWait)
	unresolved := len(first) == 0 && lookupErr != nil
	mayBeRunning := err != nil || unresolved
	unchanged := len(found) > 0 && found[0].is(before)
	if unchanged && p.connected.Load() {
		found[0].inUse = true
	}
	if !unchanged || found[0].rank(before) < topRank {
		more, moreErr := p.visit(ctx, endpoints, limitWait)
		found = append(found, more...)
		err = errors.Join(err, moreErr, lookupErr)
	}
	best, err := p.choose(found, err, before, mayBeRunning && spare)
	for _, c := range found {
		if c.conn != best.conn {
			disconnect(c.conn)
		}
	}
	p.blocker.Store(best.blocker)
	return best.conn, err
}

// choose makes the best candidate the current server. failed holds the errors of the other addresses, and before is the
// server that was current when the visits began. If stay is set, only the current server is accepted.
func (p *primary) choose(found []candidate, failed error, before server, stay bool) (candidate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var usable []candidate
	for _, c := range found {
		if p.isFormer(c.server) {
			failed = errors.Join(fmt.Errorf("%s: %w", c.address, errFormerPrimary), failed)
		} else {
			usable = append(usable, c)
		}
	}
	if len(usable) == 0 {
		return candidate{}, failed
	}
	best := slices.MaxFunc(usable, func(a, b candidate) int { return a.rank(p.chosen) - b.rank(p.chosen) })
	for _, other := range usable {
		if !other.is(best.server) && other.rank(p.chosen) == best.rank(p.chosen) {
			return candidate{}, fmt.Errorf("both %s and %s are primaries; stop the one that does not have the cluster's latest state, "+
				"or remove it from the hosts", best.address, other.address)
		}
	}
	if !best.is(p.chosen) {
		switch {
		case stay, isFull(failed) && !best.inUse:
			return candidate{}, failed
		case !before.is(p.chosen): // another connection made a choice, possibly a more recent one
			return candidate{}, errServerChanged
		}
	}
	isPrimary := best.hasState && best.writable
	if isPrimary && !slices.ContainsFunc(p.used, best.is) {
		p.used = append(p.used, best.server)
	}
	p.chosen = best.server
	p.connected.Store(true)
	return best, nil
}

// isFormer reports whether s is a former primary. The caller must hold mu.
func (p *primary) isFormer(s server) bool {
	if i := slices.IndexFunc(p.used, s.is); i >= 0 {
		return i < len(p.used)-1
	}
	return slices.ContainsFunc(p.used, func(used server) bool { return used.system == s.system && used.timeline > s.timeline })
}

// watch repeats the choice periodically until ctx is done.
func (p *primary) watch(ctx context.Context) {
	for retry.Sleep(ctx, watchInterval) == nil {
		if p.current().started != "" {
			p.recheck(ctx)
		}
	}
}

// recheck repeats the choice with a spare connection. It ignores errors, because requests report their own.
func (p *primary) recheck(ctx context.Context) {
	if conn, err := p.connect(ctx, true); err == nil {
		disconnect(conn)
	}
}
