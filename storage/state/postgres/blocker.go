package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// selectBlocker is a query that reports what this user's other sessions are waiting for. A commit holds its locks while
// it waits for a standby, so waits for a standby take precedence over waits for locks.
const selectBlocker = `SELECT CASE wait_event WHEN 'SyncRep' THEN 'commits are waiting for a synchronous standby'
		ELSE 'statements are waiting for a lock' END
	FROM pg_stat_activity WHERE usename = session_user AND datname = current_database()
		AND (wait_event = 'SyncRep' OR wait_event_type = 'Lock') AND query_start < now() - interval '0.5 s'
	ORDER BY wait_event = 'SyncRep' DESC LIMIT 1`

// findBlocker runs selectBlocker, and returns "" if it fails.
func findBlocker(ctx context.Context, conn *pgconn.PgConn) string {
	if row, _ := queryRow(ctx, conn, selectBlocker); row != nil {
		return string(row[0])
	}
	return ""
}

// Blocker returns the reason why requests are timing out, or "" if none is known. A blocked connection cannot run the
// diagnostic query itself, but it is replaced when it times out, so the query runs on each new connection.
func (s *Store) Blocker() string {
	blocker, _ := s.pool.primary.blocker.Load().(string)
	return blocker
}
