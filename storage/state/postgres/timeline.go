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

// selectTimeline queries the server's WAL timeline, taken from the WAL file name as hex digits that can be compared as
// strings. The process ID condition makes it return no rows behind a pooler, which may switch servers at any time. The
// last column reports whether any node is using the server. Such a node has a session whose last query was COMMIT,
// which the connections opened by survey never send.
const selectTimeline = `SELECT system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8),
		EXISTS (SELECT FROM pg_stat_activity WHERE usename = session_user AND datname = current_database() AND query = 'COMMIT')
	FROM pg_control_system() WHERE pg_backend_pid() = %d`

// surveyTimeout is the per-host timeout for survey.
const surveyTimeout = 2 * time.Second

var (
	errFormerPrimary = errors.New("server is a former primary; keep it stopped, or restart all nodes to return to its older state")
	errSurveyed      = errors.New("host was surveyed")
)

// candidate is a server that accepts writes. Candidates are compared by their rank string, which prefers servers that
// nodes are connected to, and then servers whose timeline this process has already used.
type candidate struct{ address, system, timeline, rank string }

// timelines tracks the newest timeline of each database system that this process has used. It is safe for concurrent use.
type timelines struct {
	// current reports whether the chosen timeline is up to date. It is false initially and after a connection breaks,
	// because a failover may have gone unnoticed.
	current atomic.Bool
	// chosen is the timeline that the last survey selected, or nil.
	chosen atomic.Pointer[string]

	mu     sync.Mutex
	newest map[string]string
}

// check validates a new connection, and returns an error if the server is read-only or a former primary. During a
// survey, found is not nil, and check appends the server to it as a candidate. Otherwise check also requires the server
// to be on the chosen timeline, and records that timeline as used.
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

// survey connects to every host and chooses the timeline of the best candidate, regardless of the order of hosts in the
// URL. It returns an error if it cannot tell which of two timelines holds the cluster's state.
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
	// ConnectConfig is used only to visit all hosts. It always fails, because ValidateConnect rejects each host after
	// recording it. Keep the previous choice if a host is out of connections, since it may still be the primary.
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
