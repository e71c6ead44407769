// Package postgres is a [storage.RecordStore] in one schema of a PostgreSQL database.
//
// Each request is one transaction that is sent as a whole, in one round trip. No lock is therefore held while the
// server waits for a node's decision, and nothing depends on the session, which a pooler may exchange between
// transactions. Only the primary is used, because a standby may return outdated records.
//
// The package uses pgconn, the lower layer of pgx. The upper layer would only make the program larger.
package postgres
