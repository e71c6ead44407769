package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Each promotion starts a new timeline, so a server with an older timeline of the same system is a former primary.
// Timelines are kept only in memory, which lets an operator return to an older one by restarting the nodes.

// selectTimeline returns no row through a pooler, which reports its own process ID and may change the server at any
// time. The name of a WAL file starts with the timeline, in hexadecimal digits that sort as text.
const selectTimeline = `SELECT system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8)
	FROM pg_control_system() WHERE pg_backend_pid() = %d`

// surveyTimeout is how long a survey waits for each host.
const surveyTimeout = 2 * time.Second

var (
	errFormerPrimary = errors.New("server is a former primary; keep it stopped, or restart all nodes to return to its older state")
	errSurveyed      = errors.New("host was surveyed")
)

// timelines tracks the newest timeline of each database system. It is safe for concurrent use.
type timelines struct {
	// current is false at the start and after a connection broke, when a failover may have gone unnoticed.
	current atomic.Bool

	mu     sync.Mutex
	newest map[string]string
}

// check returns an error unless a server accepts writes and has the newest known timeline of its system.
func (t *timelines) check(ctx context.Context, conn *pgconn.PgConn) error {
	if err := pgconn.ValidateConnectTargetSessionAttrsReadWrite(ctx, conn); err != nil {
		return err
	}
	results, _ := conn.Exec(ctx, fmt.Sprintf(selectTimeline, conn.PID())).ReadAll()
	if len(results) == 0 || len(results[0].Rows) == 0 { // the server or the role may lack these functions
		return nil
	}
	system := firstValue(results[0])
	timeline := string(results[0].Rows[0][1])
	t.mu.Lock()
	defer t.mu.Unlock()
	if timeline < t.newest[system] {
		return errFormerPrimary
	}
	t.newest[system] = timeline
	return nil
}

// survey checks all hosts, so that a former primary is refused even if it is listed first.
func (t *timelines) survey(ctx context.Context, cfg *pgconn.Config) {
	var surveyed sync.Map
	cfg = cfg.Copy()
	cfg.ConnectTimeout = surveyTimeout
	cfg.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		surveyed.Store(conn.Conn().RemoteAddr().String(), true)
		return errors.Join(t.check(ctx, conn), errSurveyed)
	}
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if _, done := surveyed.Load(address); done { // pgx would log in again without TLS
			return nil, errSurveyed
		}
		return dial(ctx, network, address)
	}
	_, _ = pgconn.ConnectConfig(ctx, cfg) // every host is rejected
}
