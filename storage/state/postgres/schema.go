package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"godwit/storage"
)

// migrations holds the statements for each schema version, starting at 1. Released entries must never change, and new
// ones must stay compatible with running nodes.
var migrations = [][]string{{
	`CREATE TABLE {schema}.godwit_migrations (version integer PRIMARY KEY, applied timestamptz NOT NULL DEFAULT now())`,
	// The collation sorts by bytes. The fill factor lets most updates avoid modifying the index.
	`CREATE TABLE {schema}.godwit_records (key text COLLATE "C" PRIMARY KEY, version text NOT NULL, body bytea NOT NULL)
		WITH (fillfactor = 70)`,
}}

// noSchema is the version when the schema does not exist. An empty schema has version 0.
const noSchema = -1

// query returns the given SQL with {schema} replaced by the store's schema name. The name is safe to interpolate,
// because ParseURL has validated it.
func (s *Store) query(sql string, args ...string) statement {
	return query(strings.ReplaceAll(sql, "{schema}", `"`+s.schema+`"`), args...)
}

// prepare runs pending migrations once and reports whether the tables exist. create is true only for writes, so that a
// read-only command does not create tables in the wrong database.
func (s *Store) prepare(ctx context.Context, create bool) (bool, *failure) {
	if s.prepared.Load() {
		return true, nil
	}
	select {
	case s.preparing <- struct{}{}:
		defer func() { <-s.preparing }()
	case <-ctx.Done():
		return false, &failure{storage.ErrUnavailable, context.Cause(ctx)}
	}
	version, f := s.schemaVersion(ctx)
	for f == nil && version < len(s.migrations) {
		if version < 1 && !create {
			return false, nil
		}
		version, f = s.migrate(ctx, version)
	}
	if f != nil {
		return false, f
	}
	if version > len(s.migrations) {
		return false, &failure{storage.ErrUnsupported, fmt.Errorf(
			"schema %s has version %d, but the latest supported version is %d; upgrade godwit", s.schema, version, len(s.migrations))}
	}
	s.prepared.Store(true)
	return true, nil
}

func (s *Store) schemaVersion(ctx context.Context) (int, *failure) {
	found, f := s.pool.read(ctx, query(`SELECT relname::text FROM pg_namespace n
		LEFT JOIN pg_class ON relnamespace = n.oid AND relname = 'godwit_migrations' WHERE nspname = $1::text`, s.schema))
	switch {
	case f != nil || len(found[0].Rows) == 0:
		return noSchema, f
	case firstValue(found[0]) == "":
		return 0, nil
	}
	applied, f := s.pool.read(ctx, s.query(`SELECT version::text FROM {schema}.godwit_migrations`))
	if f != nil {
		return 0, f
	}
	return len(applied[0].Rows), nil
}

// migrate applies the next migration and returns the new version. If several nodes migrate concurrently, one commits,
// and the others fail on a duplicate name or key and then reread the version.
func (s *Store) migrate(ctx context.Context, from int) (int, *failure) {
	var steps []statement
	if from == noSchema { // IF NOT EXISTS would need the privilege even if the schema exists
		steps = append(steps, s.query(`CREATE SCHEMA {schema}`))
	}
	to := max(from, 0) + 1
	for _, sql := range s.migrations[to-1] {
		steps = append(steps, s.query(sql))
	}
	steps = append(steps, s.query(`INSERT INTO {schema}.godwit_migrations VALUES ($1::text::integer)`, strconv.Itoa(to)))
	_, failed := s.pool.write(ctx, steps...)
	if failed == nil {
		return to, nil
	}
	if now, f := s.schemaVersion(ctx); f != nil || now > from {
		return now, f
	}
	if failed.kind == storage.ErrUnknown {
		failed.kind = storage.ErrUnavailable // the caller's own request was not sent
	}
	return from, failed
}
