package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/storage"
	"godwit/storage/state/postgres/postgrestest"
)

const serializable = "&options=-c%20default_transaction_isolation%3Dserializable"

// busy makes a store send even a single write as a group.
func busy(s *Store) *Store {
	s.groups.active.Add(1)
	return s
}

// manualGroups stops the goroutine that commits groups, so that a test decides what each group contains.
func manualGroups(t *testing.T, s *Store) *Store {
	t.Helper()
	_, f := s.prepare(t.Context(), true)
	if f != nil {
		t.Fatal(f.err)
	}
	s.groups.close()
	manual := &Store{pool: s.pool, schema: s.schema, groups: &groupQueue{writes: make(chan *groupedWrite)}}
	manual.prepared.Store(true)
	return busy(manual)
}

// call is a call of a store's method.
type call func(context.Context, *Store) error

func creating(key, body string) call {
	return func(ctx context.Context, s *Store) error {
		_, err := s.Create(ctx, key, []byte(body))
		return err
	}
}

func swapping(key, old, body string) call {
	return func(ctx context.Context, s *Store) error {
		_, err := s.CompareAndSwap(ctx, key, []byte(body), storage.Version(versionOf([]byte(old))))
		return err
	}
}

func deleting(key, old string) call {
	return func(ctx context.Context, s *Store) error {
		return s.Delete(ctx, key, storage.Version(versionOf([]byte(old))))
	}
}

// in replaces the context of a call.
func (c call) in(ctx context.Context) call {
	return func(_ context.Context, s *Store) error { return c(ctx, s) }
}

// gather starts calls, and returns their writes as a group, and a channel for the result of each.
func gather(t *testing.T, s *Store, calls ...call) (group []*groupedWrite, results []chan error) {
	for _, c := range calls {
		result := make(chan error, 1)
		go func() { result <- c(t.Context(), s) }()
		group = append(group, <-s.groups.writes)
		results = append(results, result)
	}
	return group, results
}

// together makes calls in one group.
func together(t *testing.T, s *Store, calls ...call) []chan error {
	group, results := gather(t, s, calls...)
	s.commitGroup(group)
	return results
}

// wantResults checks the kind of each result. nil stands for success.
func wantResults(t *testing.T, results []chan error, want ...error) {
	t.Helper()
	for i, result := range results {
		if err := <-result; !errors.Is(err, want[i]) {
			t.Errorf("write %d: got %v, want %v", i, err, want[i])
		}
	}
}

// wantBodies checks records. "" stands for a missing one.
func wantBodies(t *testing.T, s *Store, want map[string]string) {
	t.Helper()
	for key, body := range want {
		rec, err := s.Get(t.Context(), key)
		if string(rec.Body) != body || (err != nil && !errors.Is(err, storage.ErrNotFound)) {
			t.Errorf("%s: got %q, %v; want %q", key, rec.Body, err, body)
		}
	}
}

// holdTransaction runs SQL in a transaction that lasts until the returned function is called.
func holdTransaction(t *testing.T, s *Store, sql string) (commit func()) {
	conn, err := pgconn.Connect(t.Context(), postgrestest.URL(shared(t).Addr))
	check(t, err)
	t.Cleanup(func() { disconnect(conn) })
	check(t, conn.Exec(t.Context(), "BEGIN; "+s.query(sql).sql).Close())
	return func() { check(t, conn.Exec(t.Context(), "COMMIT").Close()) }
}

func TestGroupOutcomes(t *testing.T) {
	checkGroupOutcomes(t, open(t, fresh(shared(t).Addr)+serializable))
}

func checkGroupOutcomes(t *testing.T, s *Store) {
	s = manualGroups(t, s)
	wantResults(t, together(t, s, creating("a", "1"), creating("b", "1"), creating("c", "1"), creating("d", "1"), creating("e", "1")),
		nil, nil, nil, nil, nil)
	wantResults(t, together(t, s,
		swapping("a", "1", "2"), swapping("b", "0", "2"), swapping("none", "1", "2"), creating("c", "2"), creating("new", "\x00\xff"),
		deleting("d", "1"), deleting("e", "0"), deleting("absent", "1")),
		nil, storage.ErrMismatch, storage.ErrNotFound, storage.ErrExists, nil, nil, storage.ErrMismatch, nil)
	wantBodies(t, s, map[string]string{"a": "2", "b": "1", "none": "", "c": "1", "new": "\x00\xff", "d": "", "e": "1"})
	rows, f := s.read(t.Context(), s.query(`SELECT DISTINCT xmin::text FROM {schema}.godwit_records WHERE key IN ('a', 'new')`))
	if f != nil || len(rows) != 1 {
		t.Errorf("got %d transactions, %v; want 1", len(rows), f)
	}
}

func TestGroupWithTwoWritesOfOneKey(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr)))
	wantResults(t, together(t, s, creating("a", "1"), creating("a", "1"), creating("b", "1"), creating("b", "2")),
		nil, storage.ErrExists, nil, storage.ErrExists)
	wantResults(t, together(t, s, swapping("a", "1", "2"), swapping("a", "1", "3"), swapping("b", "0", "2"), swapping("b", "1", "3")),
		nil, storage.ErrMismatch, storage.ErrMismatch, nil)
	wantBodies(t, s, map[string]string{"a": "2", "b": "3"})
}

func TestGroupChecksLeaseAfterWaitingForConnection(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr)+"&pool_max_conns=1"))
	var expired atomic.Bool
	leased := storage.WithPrecondition(t.Context(), func() error {
		if expired.Load() {
			return errors.New("lease expired")
		}
		return nil
	})
	conn, err := s.pool.acquire(t.Context())
	check(t, err)
	group, results := gather(t, s, creating("a", "1"), creating("b", "1").in(leased), creating("c", "1"))
	go s.commitGroup(group)
	for s.pool.others.waiting.Load() == 0 {
		execute(t, shared(t), "SELECT 1")
	}
	expired.Store(true)
	conn.Release()
	wantResults(t, results, nil, storage.ErrUnavailable, nil)
	wantBodies(t, s, map[string]string{"a": "1", "b": "", "c": "1"})
}

func TestCanceledWriteIsNotSent(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr)))
	ctx, cancel := context.WithCancel(t.Context())
	group, results := gather(t, s, creating("a", "1").in(ctx), creating("b", "1"))
	cancel()
	wantResults(t, results[:1], storage.ErrUnknown)
	s.commitGroup(group)
	wantResults(t, results[1:], nil)
	wantError(t, create(ctx, s, "c"), storage.ErrUnavailable, "canceled")
	wantBodies(t, s, map[string]string{"a": "", "b": "1", "c": ""})
}

func TestLostReplyToGroupIsNotRepeated(t *testing.T) {
	s, proxy := behindProxy(t)
	s = manualGroups(t, s)
	proxy.LoseEvery.Store(1)
	wantResults(t, together(t, s, creating("a", "1"), creating("b", "1"), swapping("none", "1", "2")),
		storage.ErrUnknown, storage.ErrUnknown, storage.ErrUnknown)
	wantBodies(t, s, map[string]string{"a": "1", "b": "1", "none": ""})
}

func TestOnlyCertainRollbacksAreRepeated(t *testing.T) {
	for _, tc := range []struct {
		severity, code string
		want           bool
	}{
		{"ERROR", codeLockTimeout, true},
		{"ERROR", codeDiskFull, true},
		{"ERROR", "40P01", true},
		{"ERROR", "XX001", true},
		{"ERROR", "40003", false},
		{"ERROR", "XX000", false},
		{"ERROR", codeProtocol, false},
		{"FATAL", "57P01", false},
		{"PANIC", codeDiskFull, false},
	} {
		f := requestFailure(&pgconn.PgError{SeverityUnlocalized: tc.severity, Code: tc.code}).at("database")
		if got := wasRejected(f); got != tc.want {
			t.Errorf("%s %s: got %t, want %t", tc.severity, tc.code, got, tc.want)
		}
	}
}

func TestRejectedRowFailsAlone(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr)))
	execute(t, shared(t), s.query(`ALTER TABLE {schema}.godwit_records ADD CONSTRAINT no_b CHECK (key <> 'b')`).sql)
	results := together(t, s, creating("a", "1"), creating("b", "1"), creating("c", "1"))
	wantError(t, <-results[1], storage.ErrUnknown, "no_b")
	wantResults(t, []chan error{results[0], results[2]}, nil, nil)
	wantBodies(t, s, map[string]string{"a": "1", "b": "", "c": "1"})
}

func TestLockedRowDoesNotStallOthers(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr)+serializable))
	wantResults(t, together(t, s, creating("a", "1"), creating("b", "1")), nil, nil)
	commit := holdTransaction(t, s, `UPDATE {schema}.godwit_records SET body = body WHERE key = 'b'`)
	group, results := gather(t, s, swapping("a", "1", "2"), creating("c", "1"), swapping("b", "1", "2"))
	go s.commitGroup(group)
	await(t, shared(t), `SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%WHERE key = $1%'`)
	wantResults(t, results[:2], nil, nil)
	wantResults(t, together(t, s, creating("d", "1")), nil)
	commit()
	wantResults(t, results[2:], nil)
	wantBodies(t, s, map[string]string{"a": "2", "b": "2", "c": "1", "d": "1"})
}

func TestDeadlockBetweenGroups(t *testing.T) {
	url := fresh(shared(t).Addr)
	one := manualGroups(t, open(t, url))
	other := manualGroups(t, open(t, url))
	wantResults(t, together(t, one, creating("a", "1"), creating("b", "1")), nil, nil)
	// Each group locks one row with its update, and then needs the other row for its delete. The trigger makes the
	// updates overlap.
	execute(t, shared(t), one.query(`CREATE SEQUENCE {schema}.updates;
		CREATE FUNCTION {schema}.meet() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			PERFORM nextval('{schema}.updates');
			WHILE (SELECT last_value FROM {schema}.updates) < 2 LOOP PERFORM pg_sleep(0.005); END LOOP;
			RETURN NULL;
		END $$;
		CREATE TRIGGER meet AFTER UPDATE ON {schema}.godwit_records FOR EACH ROW EXECUTE FUNCTION {schema}.meet()`).sql)
	group, first := gather(t, one, swapping("a", "1", "2"), deleting("b", "1"))
	go one.commitGroup(group)
	second := together(t, other, swapping("b", "1", "2"), deleting("a", "1"))
	for key, results := range map[string][2]chan error{"a": {first[0], second[1]}, "b": {second[0], first[1]}} {
		swapped := <-results[0]
		deleted := <-results[1]
		switch {
		case swapped == nil && errors.Is(deleted, storage.ErrMismatch):
			wantBodies(t, one, map[string]string{key: "2"})
		case deleted == nil && errors.Is(swapped, storage.ErrNotFound):
			wantBodies(t, one, map[string]string{key: ""})
		default:
			t.Errorf("%s: swap: %v; delete: %v; want one success and one conflict", key, swapped, deleted)
		}
	}
}

func TestWritesThatJoinNoGroup(t *testing.T) {
	s := manualGroups(t, open(t, fresh(shared(t).Addr))) // a write that joins a group never returns
	check(t, create(storage.WithPriority(t.Context(), storage.PriorityLease), s, "lease"))
	_, err := s.Create(t.Context(), "large", make([]byte, maxGroupedSize+1))
	check(t, err)
	s.groups.active.Add(-1)
	check(t, create(t.Context(), s, "idle"))
}

func TestCloseDuringGroups(t *testing.T) {
	url := fresh(shared(t).Addr)
	s := open(t, url)
	check(t, create(t.Context(), s, "first"))
	var writers sync.WaitGroup
	var written atomic.Int32
	for writer := range 32 {
		writers.Go(func() {
			for i := 0; ; i++ {
				if err := create(t.Context(), s, fmt.Sprintf("k/%d-%d", writer, i)); err != nil {
					if !errors.Is(err, storage.ErrUnavailable) {
						t.Error(err)
					}
					return
				}
				if written.Add(1) == 200 {
					s.Close()
				}
			}
		})
	}
	writers.Wait()
	if keys, err := open(t, url).List(t.Context(), "k/", "", 100_000); err != nil || len(keys) != int(written.Load()) {
		t.Errorf("got %d records, %v; want %d", len(keys), err, written.Load())
	}
}
