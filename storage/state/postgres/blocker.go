package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// selectBlocker reports what this user's other sessions are waiting for. A commit that is waiting for a standby keeps
// its locks, so the standby is reported first.
const selectBlocker = `SELECT CASE wait_event WHEN 'SyncRep' THEN 'commits are waiting for a synchronous standby'
		ELSE 'statements are waiting for a lock' END
	FROM pg_stat_activity WHERE usename = session_user AND datname = current_database()
		AND (wait_event = 'SyncRep' OR wait_event_type = 'Lock') AND query_start < now() - interval '0.5 s'
	ORDER BY wait_event = 'SyncRep' DESC LIMIT 1`

// findBlocker runs selectBlocker, and returns "" if it fails.
func findBlocker(ctx context.Context, conn *pgconn.PgConn) string {
	if results, err := conn.Exec(ctx, selectBlocker).ReadAll(); err == nil && len(results) > 0 {
		return firstValue(results[0])
	}
	return ""
}

// Blocker returns the reason that requests are timing out, or "". It reports what the most recent new connection found,
// because a blocked connection cannot run the query and is replaced after its timeout.
func (s *Store) Blocker() string {
	blocker, _ := s.pool.cfg.blocker.Load().(string)
	return blocker
}
