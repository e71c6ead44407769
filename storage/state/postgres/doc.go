// Package postgres implements [storage.RecordStore] in a PostgreSQL schema.
//
// Each request, or group of concurrent writes, is a single transaction sent in one round trip. As a result, no lock is
// held while the server waits for a node, and nothing depends on session state, which a pooler may swap between
// transactions. Only the primary is used, because a standby may return stale records.
//
// The package uses pgconn, the low-level driver of pgx, to keep the binary small.
package postgres
