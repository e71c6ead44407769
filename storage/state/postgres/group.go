package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/panics"
	"godwit/storage"
)

// Concurrent writes share a transaction (group commit), which costs the server little more than a single write.
//
// A group commit is best effort: it reports no conflicts, and aborts if a row is locked or rejected. Each write that
// was definitely not applied is then retried in its own transaction to get its own error. If the group may have been
// committed, nothing is retried, and all its writes fail with [storage.ErrUnknown].

// These statements apply a group of writes at once, and return the keys that were changed.
const (
	groupRows     = `unnest($1::text[], $2::text[], $3::bytea[], $4::text[]) w (key, version, body, old_version)`
	groupMatches  = ` WHERE r.key = w.key AND r.version = w.old_version RETURNING r.key`
	updateRecords = `UPDATE {schema}.godwit_records r SET version = w.version, body = w.body FROM ` + groupRows + groupMatches
	deleteRecords = `DELETE FROM {schema}.godwit_records r USING ` + groupRows + groupMatches
	insertRecords = `INSERT INTO {schema}.godwit_records (key, version, body) SELECT key, version, body FROM ` + groupRows +
		` ON CONFLICT (key) DO NOTHING RETURNING key`
	// limitLockWait bounds the delay that a locked row, or a deadlock with another node, causes for other writes.
	limitLockWait = `SET LOCAL lock_timeout = '100ms'`
)

const (
	// maxGroupWrites is the maximum number of writes in a group commit.
	maxGroupWrites = 256
	// maxGroupedSize is the size in bytes of the largest record that may be included in a group commit.
	maxGroupedSize = 16 << 10
)

// rowErrors lists the SQLSTATE prefixes of errors that a single row can cause: invalid data, a constraint violation, a
// deadlock, a size limit, a trigger, or corruption. Each of them guarantees that the transaction was rolled back.
var rowErrors = []string{"22", "23", "40P01", "54", "P0", "XX001", "XX002"}

// groupedWrite is a conditional write that may be batched with others in a group commit.
type groupedWrite struct {
	// sql is insertRecords, updateRecords or deleteRecords.
	sql                            string
	key, version, body, oldVersion string

	ctx context.Context
	// done is closed once applied and failure are set.
	done    chan struct{}
	applied bool
	failure *failure
}

// groupQueue passes writes to the goroutine that performs group commits.
type groupQueue struct {
	// writes is unbuffered, so a sender knows whether its write was received.
	writes chan *groupedWrite
	// active is the number of in-flight writes that are eligible for a group commit.
	active atomic.Int32
	closed <-chan struct{}
	close  context.CancelFunc
}

// startGroups starts a goroutine that runs group commits, one at a time, until the store is closed.
func (s *Store) startGroups() {
	ctx, cancel := context.WithCancel(context.Background())
	s.groups = &groupQueue{writes: make(chan *groupedWrite), closed: ctx.Done(), close: cancel}
	panics.Go(ctx, func() {
		for group := s.groups.next(); group != nil; group = s.groups.next() {
			panics.Guard(ctx, func() { s.commitGroup(group) })()
		}
	})
}

// next blocks until a write is available, and returns it along with any other pending writes. It returns nil when the
// store is closed.
func (q *groupQueue) next() (group []*groupedWrite) {
	select {
	case w := <-q.writes:
		group = append(group, w)
	case <-q.closed:
		return nil
	}
	for len(group) < maxGroupWrites {
		select {
		case w := <-q.writes:
			group = append(group, w)
		default:
			return group
		}
	}
	return group
}

// apply performs a write as part of a group commit if possible, and otherwise calls the fallback function to perform it
// separately. Lease writes and writes on an otherwise idle node are never grouped.
func (s *Store) apply(ctx context.Context, w *groupedWrite, alone func() *failure) *failure {
	if !s.prepared.Load() || len(w.body) > maxGroupedSize || storage.PriorityOf(ctx) == storage.PriorityLease {
		return alone()
	}
	defer s.groups.active.Add(-1)
	if s.groups.active.Add(1) == 1 {
		return alone()
	}
	w.ctx = ctx
	w.done = make(chan struct{})
	select {
	case s.groups.writes <- w:
	case <-s.groups.closed:
		return alone()
	case <-ctx.Done():
		return &failure{storage.ErrUnavailable, context.Cause(ctx)}
	}
	select {
	case <-w.done:
	case <-ctx.Done():
		return &failure{storage.ErrUnknown, context.Cause(ctx)}
	}
	if w.applied || w.failure != nil {
		return w.failure
	}
	return alone()
}

// commitGroup sends a group of writes in a single transaction, and sets the outcome of each.
func (s *Store) commitGroup(group []*groupedWrite) {
	failed := &failure{storage.ErrUnknown, errIncomplete} // in case of a panic
	defer func() {
		for _, w := range group {
			w.failure = failed
			close(w.done)
		}
	}()
	// Lock rows in a consistent order to make deadlocks between nodes rare.
	slices.SortStableFunc(group, func(a, b *groupedWrite) int { return strings.Compare(a.key, b.key) })
	byKey := map[string]*groupedWrite{}
	bySQL := map[string][]*groupedWrite{}
	for _, w := range group {
		if byKey[w.key] == nil { // the results cannot distinguish two writes to one key
			byKey[w.key] = w
			bySQL[w.sql] = append(bySQL[w.sql], w)
		}
	}
	statements := []statement{query(limitLockWait)}
	for _, sql := range []string{insertRecords, updateRecords, deleteRecords} {
		if writes := bySQL[sql]; writes != nil {
			statements = append(statements, s.query(sql, columnsOf(writes)...))
		}
	}
	var withheld error
	ctx := storage.WithPrecondition(context.Background(), func() error {
		for _, w := range group {
			withheld = errors.Join(withheld, w.ctx.Err(), storage.CheckPrecondition(w.ctx))
		}
		return withheld
	})
	results, failed := s.pool.write(ctx, statements...)
	rejected := failed != nil && wasRejected(failed)
	if withheld != nil || rejected {
		failed = nil
	}
	for _, result := range results {
		for _, row := range result.Rows {
			byKey[string(row[0])].applied = true
		}
	}
}

// wasRejected reports whether the server rolled back a transaction because one of its statements failed.
func wasRejected(f *failure) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](f.err)
	if !ok || refusal.SeverityUnlocalized != "ERROR" {
		return false
	}
	return f.kind != storage.ErrUnknown || slices.ContainsFunc(rowErrors, func(prefix string) bool { return strings.HasPrefix(refusal.Code, prefix) })
}

// columnsOf returns the query parameters for groupRows, encoded in PostgreSQL's binary array format.
func columnsOf(writes []*groupedWrite) (columns []string) {
	const text, bytea = 25, 17 // PostgreSQL type OIDs
	for i, elementType := range []uint32{text, text, bytea, text} {
		var array []byte
		// The array header consists of the number of dimensions, a has-nulls flag, the element type, the length and the
		// lower bound.
		for _, n := range []uint32{1, 0, elementType, uint32(len(writes)), 1} {
			array = binary.BigEndian.AppendUint32(array, n)
		}
		for _, w := range writes {
			value := [...]string{w.key, w.version, w.body, w.oldVersion}[i]
			array = append(binary.BigEndian.AppendUint32(array, uint32(len(value))), value...)
		}
		columns = append(columns, string(array))
	}
	return columns
}
