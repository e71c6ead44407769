package postgres

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/panics"
)

const (
	// connectTimeout is the default timeout for connecting to each address. It is short enough that a request still has
	// time to try the others.
	connectTimeout = 4 * time.Second
	closeTimeout   = time.Second
)

// keepAlive makes the server free a dead client's connections and locks after 20s instead of two hours. It is sent as
// SQL because poolers reject these settings as startup parameters.
const keepAlive = `SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 5`

// purpose says why a connection is opened. It travels in the context because puddle passes nothing else to [lane.open],
// and pgx nothing else to [dial].
type purpose int

const (
	// forGrowth asks a lane for a spare connection.
	forGrowth purpose = iota + 1
	// forLogin allows a dial.
	forLogin
)

type purposeKey struct{}

func withPurpose(ctx context.Context, p purpose) context.Context {
	return context.WithValue(ctx, purposeKey{}, p)
}

// endpoint is one address of a host, with the configuration that connects only to it.
type endpoint struct {
	address string
	cfg     *pgconn.Config
}

// endpoints returns every address of every host, and an error for the hosts that cannot be resolved. It rereads the
// password file and the certificates on every call, so that they can be replaced while a node is running.
func (c *Config) endpoints(ctx context.Context) (all []endpoint, err error) {
	cfg, err := c.resolve()
	if err != nil {
		return nil, err
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "godwit")
	cfg.DialFunc = dial
	sameHost := func(a, b *pgconn.FallbackConfig) bool { return a.Host == b.Host && a.Port == b.Port }
	for _, host := range slices.CompactFunc(hostsOf(cfg), sameHost) {
		ips := []string{host.Host}
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network != "unix" {
			var failed error
			ips, failed = c.lookup(ctx, host.Host)
			err = errors.Join(err, failed)
		}
		for _, ip := range ips {
			one := cfg.Copy()
			tries := slices.DeleteFunc(hostsOf(one), func(other *pgconn.FallbackConfig) bool { return !sameHost(host, other) })
			one.Host = host.Host
			one.Port = host.Port
			one.TLSConfig = tries[0].TLSConfig
			one.Fallbacks = tries[1:]
			one.LookupFunc = func(context.Context, string) ([]string, error) { return []string{ip}, nil }
			_, address := pgconn.NetworkAddress(ip, host.Port)
			all = append(all, endpoint{address, one})
		}
	}
	return all, err
}

// visit connects to the endpoints concurrently. It returns the primaries among them, and the errors of the others. It
// calls answered for each primary, as soon as it is found.
func (p *primary) visit(ctx context.Context, endpoints []endpoint, answered func()) ([]candidate, error) {
	ctx = withPurpose(ctx, forLogin)
	found := make([]candidate, len(endpoints))
	errs := make([]error, len(endpoints))
	panics.ForEach(ctx, len(endpoints), endpoints, func(i int, e endpoint) {
		e.cfg.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) (err error) {
			if found[i].server, err = identify(ctx, conn, e.address, p.cfg.schema, p.current()); err != nil {
				return err
			}
			found[i].blocker = findBlocker(ctx, conn)
			return conn.Exec(ctx, keepAlive).Close()
		}
		conn, err := pgconn.ConnectConfig(ctx, e.cfg)
		if err == nil {
			answered()
		}
		found[i].conn = conn
		errs[i] = cmp.Or(errors.Unwrap(err), err) // the wrapper only repeats the user and the database
	})
	return slices.DeleteFunc(found, func(c candidate) bool { return c.conn == nil }), errors.Join(errs...)
}

// dial opens new connections, but refuses the extra connection that pgx uses to cancel a timed-out request. Canceling a
// commit that is waiting for a synchronous standby makes the write visible, so a node could come to rely on a write
// that is lost in a failover.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	if ctx.Value(purposeKey{}) != forLogin {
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
