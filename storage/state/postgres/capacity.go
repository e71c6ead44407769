package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// idleConnections is the minimum number of connections that a node needs, one for each connection pool.
	idleConnections = 2
	// maxReserve is the maximum number of server connections to leave free for newly started nodes and other programs.
	maxReserve = 24
)

// selectLimits is a query for this user's connection limits, tightest first. It filters sessions by database and user
// rather than by backend type, which is not visible to all users.
const selectLimits = `WITH sessions AS (SELECT datname, usename FROM pg_stat_activity WHERE datid IS NOT NULL AND usesysid IS NOT NULL)
	SELECT * FROM (
		SELECT 'max_connections', current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
			- coalesce(current_setting('reserved_connections', true)::int, 0), (SELECT count(*) FROM sessions)
		UNION ALL SELECT 'the CONNECTION LIMIT of the user', rolconnlimit, (SELECT count(*) FROM sessions WHERE usename = rolname)
			FROM pg_roles WHERE rolname = session_user
		UNION ALL SELECT 'the CONNECTION LIMIT of the database', datconnlimit, (SELECT count(*) FROM sessions WHERE datname = d.datname)
			FROM pg_database d WHERE datname = current_database()
	) limits (name, allowed, used) WHERE allowed >= 0 ORDER BY allowed - used`

// limit is a server-side connection limit.
type limit struct {
	name          string
	allowed, used int
}

// crowded reports whether so few connections are free that the rest should be left for new clients.
func (l limit) crowded() bool { return l.allowed-l.used < min(l.allowed/4, maxReserve) }

// readLimits returns at least one limit, or an error.
func readLimits(ctx context.Context, conn *pgconn.PgConn) ([]limit, error) {
	results, err := conn.Exec(ctx, selectLimits).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != 1 || len(results[0].Rows) == 0 {
		return nil, errIncomplete
	}
	var limits []limit
	for _, row := range results[0].Rows {
		allowed, allowedErr := strconv.Atoi(string(row[1]))
		used, usedErr := strconv.Atoi(string(row[2]))
		if err := errors.Join(allowedErr, usedErr); err != nil {
			return nil, err
		}
		limits = append(limits, limit{string(row[0]), allowed, used})
	}
	return limits, nil
}

// crowded reports whether a server is short of connections. It returns false if the server hides its sessions.
func crowded(ctx context.Context, conn *pgconn.PgConn) (bool, error) {
	limits, err := readLimits(ctx, conn)
	if err != nil && conn.IsClosed() {
		return false, err
	}
	return slices.ContainsFunc(limits, limit.crowded), nil
}

// Capacity describes the server's tightest connection limit, and reports whether it leaves enough connections for
// another node under full load.
func (s *Store) Capacity(ctx context.Context) (description string, enough bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := s.pool.acquire(ctx)
	if err != nil {
		return "", false, connectFailure(err).of("read", "connection limits")
	}
	limits, err := readLimits(ctx, conn.Value())
	if err != nil {
		conn.Destroy()
		return "", false, fmt.Errorf("read connection limits: %w", err)
	}
	conn.Release()
	tightest := limits[0]
	tightest.used-- // exclude this request's connection
	busy := cap(s.pool.others.permits) + leaseConnections
	description = fmt.Sprintf("%s allows %d connections (%d in use); a node needs %d, and up to %d under load",
		tightest.name, tightest.allowed, tightest.used, idleConnections, busy)
	tightest.used += busy
	if tightest.crowded() {
		return description + "; raise that limit, or lower pool_max_conns", false, nil
	}
	return description, true, nil
}
