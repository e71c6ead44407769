package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Each promotion starts a new timeline, so a server with an older timeline than the one in use is a former primary.
// A newer timeline alone proves nothing, because a standby may be promoted while the primary still serves the cluster.
// Timelines are kept only in memory, which lets an operator return to an older one by restarting the nodes.

// selectTimeline returns no row through a pooler, which reports its own process ID and may change the server at any
// time. The name of a WAL file starts with the timeline, in hexadecimal digits that sort as text. The last column tells
// whether a node is connected: its transactions end with COMMIT, which a survey never sends.
const selectTimeline = `SELECT system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8),
		EXISTS (SELECT FROM pg_stat_activity WHERE usename = session_user AND datname = current_database() AND query = 'COMMIT')
	FROM pg_control_system() WHERE pg_backend_pid() = %d`

// surveyTimeout is the per-host timeout for survey.
const surveyTimeout = 2 * time.Second

var (
	errFormerPrimary = errors.New("server is a former primary; keep it stopped, or restart all nodes to return to its older state")
	errSurveyed      = errors.New("host was surveyed")
)

// candidate is a server that accepts writes. Its rank is a text that sorts highest if nodes are connected to it, and
// next highest if this process has used its timeline.
type candidate struct{ address, system, timeline, rank string }

// timelines tracks the newest timeline of each database system that this process has used. It is safe for concurrent use.
type timelines struct {
	// current is false initially and after a connection breaks, when a failover may have occurred unnoticed.
	current atomic.Bool
	// chosen is the timeline that the last survey selected, or nil.
	chosen atomic.Pointer[string]

	mu     sync.Mutex
	newest map[string]string
}

// check returns an error if a server is read-only or a former primary. A survey passes found to collect the other
// servers. If found is nil, the server must also have the chosen timeline, and then counts as used.
func (t *timelines) check(ctx context.Context, conn *pgconn.PgConn, found *[]candidate) error {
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
	switch chosen := t.chosen.Load(); {
	case timeline < t.newest[system]:
		return errFormerPrimary
	case found != nil:
		rank := fmt.Sprintf("%s %t", results[0].Rows[0][2], timeline == t.newest[system])
		*found = append(*found, candidate{conn.Conn().RemoteAddr().String(), system, timeline, rank})
	case chosen != nil && timeline != *chosen:
		return errors.New("another host, on a different timeline, is the primary of this cluster")
	default:
		t.newest[system] = timeline
	}
	return nil
}

// survey checks all hosts and chooses the timeline of the best candidate, wherever the URL lists it. It returns an
// error if there is no evidence which of two timelines has the cluster's state.
func (t *timelines) survey(ctx context.Context, cfg *pgconn.Config) error {
	var found []candidate
	var surveyed sync.Map
	cfg = cfg.Copy()
	cfg.ConnectTimeout = surveyTimeout
	cfg.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		surveyed.Store(conn.Conn().RemoteAddr().String(), true)
		return errors.Join(t.check(ctx, conn, &found), errSurveyed)
	}
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if _, done := surveyed.Load(address); done { // pgx would log in again without TLS
			return nil, errSurveyed
		}
		return dial(ctx, network, address)
	}
	// Every host is rejected. One that has no free connection is still working, so the last choice remains.
	if _, err := pgconn.ConnectConfig(ctx, cfg); len(found) == 0 || isFull(err) {
		return nil
	}
	best := slices.MaxFunc(found, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
	for _, other := range found {
		if other.rank == best.rank && other.system == best.system && other.timeline != best.timeline {
			return fmt.Errorf("both %s and %s are primaries, on different timelines; stop the former primary or the standby "+
				"that was promoted by mistake, or remove it from the URL", best.address, other.address)
		}
	}
	t.chosen.Store(&best.timeline)
	return nil
}
