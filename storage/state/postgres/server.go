package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// startTime is an expression for the time at which the server started, to the microsecond.
	startTime = `extract(epoch FROM pg_postmaster_start_time())::text`

	selectServer = `SELECT ` + startTime + `, pg_is_in_recovery(), current_setting('transaction_read_only'),
		EXISTS (SELECT FROM pg_class JOIN pg_namespace n ON relnamespace = n.oid WHERE nspname = '%s' AND relname = 'godwit_records')`
	// selectHistory takes the timeline from the WAL file name, as hex digits that can be compared as strings.
	selectHistory = `SELECT system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM pg_control_system()`
	// selectNodes finds the sessions of running nodes. Their last query was COMMIT, which identify never sends.
	selectNodes = `SELECT 1 FROM pg_stat_activity WHERE usename = session_user AND datname = current_database() AND query = 'COMMIT' LIMIT 1`
)

// server describes a primary at the time of a connection.
type server struct {
	// started identifies the server until it restarts, whichever address or pooler leads to it.
	started string
	address string
	// system is shared by a primary and its standbys, and timeline increases with each promotion. Both are empty if the
	// server hides them.
	system, timeline string
	// hasState reports whether the store's tables exist, and inUse whether a node is connected.
	hasState, writable, inUse bool
}

// is reports whether s and other describe the same server.
func (s server) is(other server) bool { return s.started == other.started }

// identify describes the server of a new connection. It fails for a standby. known is the result of an earlier call, or
// the zero value.
func identify(ctx context.Context, conn *pgconn.PgConn, address, schema string, known server) (server, error) {
	row, err := queryRow(ctx, conn, fmt.Sprintf(selectServer, schema))
	switch {
	case err != nil:
		return server{}, err
	case row == nil:
		return server{}, errIncomplete
	case string(row[1]) == "t":
		return server{}, errStandby
	}
	s := server{started: string(row[0]), address: address, writable: string(row[2]) == "off", hasState: string(row[3]) == "t"}
	// Managed services may refuse the remaining queries, and log each refusal. A primary keeps its history until it restarts.
	if s.is(known) {
		s.system = known.system
		s.timeline = known.timeline
	} else if row, _ := queryRow(ctx, conn, selectHistory); row != nil {
		s.system = string(row[0])
		s.timeline = string(row[1])
	}
	row, _ = queryRow(ctx, conn, selectNodes)
	s.inUse = row != nil
	return s, nil
}

// queryRow returns the first row of a query, or nil.
func queryRow(ctx context.Context, conn *pgconn.PgConn, sql string) ([][]byte, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 || len(results[0].Rows) == 0 {
		return nil, err
	}
	return results[0].Rows[0], nil
}

// topRank is the rank of a server that meets all criteria.
const topRank = 0b1111

// rank returns a higher number for a better server. current is the server that the store uses.
func (s server) rank(current server) (rank int) {
	restarted := s.address == current.address && s.system == current.system && s.timeline == current.timeline
	for _, met := range []bool{s.hasState, s.writable, s.inUse, s.is(current) || restarted} {
		rank <<= 1
		if met {
			rank++
		}
	}
	return rank
}
