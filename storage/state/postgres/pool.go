package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/panics"
	"godwit/storage"
)

const (
	// leaseConnections is the maximum number of connections for [storage.PriorityLease] requests.
	leaseConnections = 2
	// requestTimeout is the timeout for acquiring a connection and, separately, for receiving the response.
	requestTimeout = 8 * time.Second
	// A connection that was idle for pingAfter must respond within pingTimeout before it is used.
	pingAfter   = time.Second
	pingTimeout = time.Second
)

// pool holds the connections of a store.
type pool struct {
	leases, others *lane[*pgconn.PgConn]
	cfg            *Config
	primary        *primary
	stopWatching   context.CancelFunc
}

func newPool(cfg *Config) (p pool, err error) {
	p.cfg = cfg
	p.primary = &primary{cfg: cfg}
	server := connector[*pgconn.PgConn]{connect: p.primary.connect, disconnect: disconnect, crowded: crowded}
	if p.leases, err = newLane(server, leaseConnections); err != nil {
		return p, err
	}
	if p.others, err = newLane(server, cfg.connections); err != nil {
		p.leases.close()
		return p, err
	}
	ctx, stop := context.WithCancel(context.Background())
	p.stopWatching = stop
	panics.Go(ctx, func() { p.primary.watch(ctx) })
	return p, nil
}

// acquire returns a connection that was recently used or pinged.
func (p pool) acquire(ctx context.Context) (borrowed[*pgconn.PgConn], error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	from := p.others
	if storage.PriorityOf(ctx) == storage.PriorityLease {
		from = p.leases
	}
	for {
		conn, err := from.acquire(ctx)
		if isFull(err) && from == p.leases { // a pooler hides its limit, so the other lane may have exhausted it
			conn, err = p.others.acquire(ctx)
		}
		if err != nil || conn.IdleDuration() < pingAfter {
			return conn, err
		}
		if err = ping(ctx, conn.Value()); err == nil {
			return conn, nil
		}
		p.discard(ctx, conn, err)
	}
}

func ping(ctx context.Context, conn *pgconn.PgConn) error {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	return conn.Ping(ctx)
}

// discard closes a failed connection. Unless the caller or the statement caused the failure, it also resets the other
// connections, which would otherwise fail one by one after a server restart or failover.
func (p pool) discard(ctx context.Context, conn borrowed[*pgconn.PgConn], cause error) {
	broken := conn.Value().IsClosed() && ctx.Err() == nil
	conn.Destroy()
	lostPrimary := errors.Is(cause, errReadOnly) || errors.Is(cause, errServerChanged)
	if broken || lostPrimary {
		p.primary.connected.Store(false)
		p.leases.conns.Reset()
		p.others.conns.Reset()
	}
}

func (p pool) close() {
	p.stopWatching()
	p.leases.close()
	p.others.close()
}
