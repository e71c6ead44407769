package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/puddle/v2"

	"godwit/storage"
)

const (
	// leaseConnections are reserved for requests with [storage.PriorityLease].
	leaseConnections = 2
	// requestTimeout limits the wait for a connection, and then the wait for the response.
	requestTimeout = 8 * time.Second
	// A connection that was idle for pingAfter must respond within pingTimeout before it is used.
	pingAfter   = time.Second
	pingTimeout = time.Second
)

// pool holds the connections of a store.
type pool struct {
	leases, others *puddle.Pool[*pgconn.PgConn]
	// database is the URL for messages, which has no password.
	database string
}

func newPool(cfg *Config) (p pool, err error) {
	p.database = cfg.String()
	settings := puddle.Config[*pgconn.PgConn]{Constructor: cfg.connect, Destructor: disconnect, MaxSize: leaseConnections}
	if p.leases, err = puddle.NewPool(&settings); err != nil {
		return p, err
	}
	settings.MaxSize = int32(cfg.connections)
	p.others, err = puddle.NewPool(&settings)
	return p, err
}

// acquire returns a connection that has worked recently.
func (p pool) acquire(ctx context.Context) (*puddle.Resource[*pgconn.PgConn], error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	from := p.others
	if storage.PriorityOf(ctx) == storage.PriorityLease {
		from = p.leases
	}
	for {
		conn, err := from.Acquire(ctx)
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

// discard closes a connection that has failed. After a restart or a failover the others would fail one by one, so
// they are replaced too, unless the caller or the statement is the cause.
func (p pool) discard(ctx context.Context, conn *puddle.Resource[*pgconn.PgConn], cause error) {
	broken := conn.Value().IsClosed() && ctx.Err() == nil
	conn.Destroy()
	if broken || errors.Is(cause, pgconn.ErrReadOnlyConnection) {
		p.leases.Reset()
		p.others.Reset()
	}
}

func (p pool) close() {
	p.leases.Close()
	p.others.Close()
}
