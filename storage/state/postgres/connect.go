package postgres

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// connectTimeout is the default timeout for connecting to each host. It is short enough that a request still has
	// time to try the next host.
	connectTimeout = 4 * time.Second
	closeTimeout   = time.Second
)

// keepAlive makes the server free a dead client's connections and locks after 20s instead of two hours. It is sent as
// SQL because poolers reject these settings as startup parameters.
const keepAlive = `SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 5`

// connecting is the context key that marks a dial for a new connection.
type connecting struct{}

// connect opens a connection to the first host that accepts writes and is on the expected PostgreSQL timeline. It
// rereads the password file and the certificates on every call, so that they can be replaced while a node is running.
func (c *Config) connect(ctx context.Context) (*pgconn.PgConn, error) {
	cfg, err := c.resolve()
	if err != nil {
		return nil, err
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "godwit")
	cfg.DialFunc = dial
	blocker := ""
	cfg.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if err := c.timelines.check(ctx, conn, nil); err != nil {
			return err
		}
		blocker = findBlocker(ctx, conn)
		return conn.Exec(ctx, keepAlive).Close()
	}
	ctx = context.WithValue(ctx, connecting{}, true)
	if strings.Contains(c.address, ",") && !c.timelines.current.Load() {
		if err := c.timelines.survey(ctx, cfg); err != nil {
			return nil, err
		}
	}
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	c.timelines.current.Store(err == nil)
	c.blocker.Store(blocker)
	return conn, err
}

// dial opens new connections, but refuses the extra connection that pgx uses to cancel a timed-out request. Canceling a
// commit that is waiting for a synchronous standby makes the write visible, so a node could come to rely on a write
// that is lost in a failover.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	if ctx.Value(connecting{}) == nil {
		return nil, errors.ErrUnsupported
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func disconnect(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx)
	conn.Conn().Close() // after a failure, pgx would wait 15 s for the server
}
