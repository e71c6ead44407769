package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/storage"
)

const (
	insertRecord = `INSERT INTO {schema}.godwit_records (key, version, body) VALUES ($1, $2, $3) ON CONFLICT (key) DO NOTHING`
	updateRecord = `UPDATE {schema}.godwit_records SET version = $2, body = $3 WHERE key = $1 AND version = $4`
	deleteRecord = `DELETE FROM {schema}.godwit_records WHERE key = $1 AND version = $2`
	findRecord   = `SELECT key FROM {schema}.godwit_records WHERE key = $1`
	selectRecord = `SELECT version, body FROM {schema}.godwit_records WHERE key = $1`
	// listRecords selects the keys with a given prefix. Appending "~" to the prefix gives an upper bound, because every
	// character allowed in a key sorts before it.
	listRecords = `SELECT key, version FROM {schema}.godwit_records WHERE key >= $1 AND key < $1 || '~' AND key > $2
		ORDER BY key LIMIT $3::text::bigint`
)

// Store is a [storage.RecordStore]. It does not retry, and is safe for concurrent use.
type Store struct {
	pool       pool
	schema     string
	migrations [][]string
	// preparing is a semaphore that serializes migrations. prepared is set once they are applied.
	preparing chan struct{}
	prepared  atomic.Bool
	groups    *groupQueue
}

var _ storage.RecordStore = (*Store)(nil)

// Open returns a store, which the caller must close. It sends no request; the first write creates the schema.
func Open(cfg *Config) (*Store, error) {
	if _, err := cfg.resolve(); err != nil {
		return nil, err
	}
	p, err := newPool(cfg)
	if err != nil {
		return nil, err
	}
	s := &Store{pool: p, schema: cfg.schema, migrations: migrations, preparing: make(chan struct{}, 1)}
	s.startGroups()
	return s, nil
}

// Close waits for running requests and closes all connections.
func (s *Store) Close() error {
	s.groups.close()
	s.pool.close()
	return nil
}

// Create implements [storage.RecordStore].
func (s *Store) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	const op = "create"
	if err := checkRecord(op, key, body); err != nil {
		return "", err
	}
	w := &groupedWrite{sql: insertRecords, key: key, version: versionOf(body), body: string(body)}
	if f := s.apply(ctx, w, func() *failure { return s.insert(ctx, w) }); f != nil {
		return "", f.of(op, key)
	}
	return storage.Version(w.version), nil
}

// CompareAndSwap implements [storage.RecordStore].
func (s *Store) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	const op = "swap"
	if err := checkRecord(op, key, body); err != nil {
		return "", err
	}
	w := &groupedWrite{sql: updateRecords, key: key, version: versionOf(body), body: string(body), oldVersion: string(old)}
	alone := func() *failure {
		return s.change(ctx, key, s.query(updateRecord, key, w.version, w.body, w.oldVersion))
	}
	if f := s.apply(ctx, w, alone); f != nil {
		return "", f.of(op, key)
	}
	return storage.Version(w.version), nil
}

// Delete implements [storage.RecordStore].
func (s *Store) Delete(ctx context.Context, key string, old storage.Version) error {
	const op = "delete"
	if err := checkRecord(op, key, nil); err != nil {
		return err
	}
	w := &groupedWrite{sql: deleteRecords, key: key, oldVersion: string(old)}
	alone := func() *failure { return s.change(ctx, key, s.query(deleteRecord, key, w.oldVersion)) }
	if f := s.apply(ctx, w, alone); f != nil && f.kind != storage.ErrNotFound {
		return f.of(op, key)
	}
	return nil
}

// Get implements [storage.RecordStore].
func (s *Store) Get(ctx context.Context, key string) (storage.Record, error) {
	const op = "get"
	if err := checkRecord(op, key, nil); err != nil {
		return storage.Record{}, err
	}
	rows, f := s.read(ctx, s.query(selectRecord, key))
	switch {
	case f != nil:
		return storage.Record{}, f.of(op, key)
	case len(rows) == 0:
		return storage.Record{}, &storage.Error{Op: op, Name: key, Kind: storage.ErrNotFound}
	}
	return storage.Record{Key: key, Version: storage.Version(rows[0][0]), Body: rows[0][1]}, nil
}

// List implements [storage.RecordStore].
func (s *Store) List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error) {
	return storage.KeysOf(s.ListVersions(ctx, prefix, startAfter, limit))
}

// ListVersions implements [storage.RecordStore].
func (s *Store) ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error) {
	const op = "list"
	if !storage.ValidPrefix(prefix) || limit < 1 {
		return nil, invalid(op, prefix, errors.New("invalid prefix or limit"))
	}
	rows, f := s.read(ctx, s.query(listRecords, prefix, startAfter, strconv.Itoa(limit)))
	if f != nil {
		return nil, f.of(op, prefix)
	}
	var listed []storage.Listed
	for _, row := range rows {
		listed = append(listed, storage.Listed{Key: string(row[0]), Version: storage.Version(row[1])})
	}
	return listed, nil
}

// insert creates a record. It fails with ErrExists if the key is taken.
func (s *Store) insert(ctx context.Context, w *groupedWrite) *failure {
	results, f := s.write(ctx, s.query(insertRecord, w.key, w.version, w.body))
	if f == nil && results[0].CommandTag.RowsAffected() == 0 {
		return &failure{kind: storage.ErrExists}
	}
	return f
}

// change runs a conditional statement on an existing record. It fails with ErrNotFound or ErrMismatch if no row matches.
func (s *Store) change(ctx context.Context, key string, conditional statement) *failure {
	results, f := s.write(ctx, conditional, s.query(findRecord, key))
	switch {
	case f != nil || results[0].CommandTag.RowsAffected() > 0:
		return f
	case len(results[1].Rows) == 0:
		return &failure{kind: storage.ErrNotFound}
	}
	return &failure{kind: storage.ErrMismatch}
}

func (s *Store) write(ctx context.Context, statements ...statement) ([]*pgconn.Result, *failure) {
	if _, f := s.prepare(ctx, true); f != nil {
		return nil, f
	}
	return s.pool.write(ctx, statements...)
}

// read returns the rows of a query, or none if the tables do not exist yet.
func (s *Store) read(ctx context.Context, q statement) ([][][]byte, *failure) {
	if exists, f := s.prepare(ctx, false); !exists {
		return nil, f
	}
	results, f := s.pool.read(ctx, q)
	if f != nil {
		return nil, f
	}
	return results[0].Rows, nil
}

// versionOf returns a hash of the body. A counter would repeat values after a deletion or a database restore.
func versionOf(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:16])
}

func checkRecord(op, key string, body []byte) error {
	switch {
	case !storage.ValidKey(key):
		return invalid(op, key, errors.New("invalid key"))
	case len(body) > storage.MaxRecordSize:
		return invalid(op, key, fmt.Errorf("record exceeds %d bytes", storage.MaxRecordSize))
	}
	return nil
}

func invalid(op, key string, cause error) error {
	return &storage.Error{Op: op, Name: strconv.Quote(key), Kind: storage.ErrInvalid, Err: cause}
}
