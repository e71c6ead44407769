package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/state/postgres/postgrestest"
	"godwit/storage/storagetest"
)

var (
	check = postgrestest.Check
	// started is the server of the tests that do not disturb it.
	started *postgrestest.Server
	start   = sync.OnceValue(func() (err error) {
		started, err = postgrestest.Open()
		return err
	})
)

func TestMain(m *testing.M) {
	m.Run()
	if started != nil {
		started.Close()
	}
}

func shared(t *testing.T) *postgrestest.Server {
	speedtest.Full(t)
	check(t, start())
	return started
}

func uniqueName() string { return "test_" + strings.ToLower(rand.Text()) }

// fresh returns the URL of a new store.
func fresh(addr string) string { return postgrestest.URL(addr) + "&schema=" + uniqueName() }

func open(t *testing.T, url string) *Store {
	t.Helper()
	cfg, err := ParseURL(url)
	check(t, err)
	s, err := Open(cfg)
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func execute(t *testing.T, server *postgrestest.Server, sql string) [][][]byte {
	t.Helper()
	rows, err := postgrestest.Query(postgrestest.URL(server.Addr), sql)
	check(t, err)
	return rows
}

func create(ctx context.Context, s *Store, key string) error {
	_, err := s.Create(ctx, key, []byte(key))
	return err
}

func get(ctx context.Context, s *Store, key string) error {
	_, err := s.Get(ctx, key)
	return err
}

func wantError(t *testing.T, err error, kind storage.Kind, text string) {
	t.Helper()
	if storage.KindOf(err) != kind || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), postgrestest.Password) {
		t.Fatalf("got %v, want %q with %q and no password", err, kind, text)
	}
}

// TestSuite uses the database in GODWIT_TEST_POSTGRES if that is set.
func TestSuite(t *testing.T) {
	url := os.Getenv("GODWIT_TEST_POSTGRES")
	if url == "" {
		url = postgrestest.URL(shared(t).Addr) + serializable
	}
	runSuite(t, url)
}

func runSuite(t *testing.T, url string) {
	t.Run("idle", func(t *testing.T) { runContract(t, open(t, url)) })
	t.Run("busy", func(t *testing.T) { runContract(t, busy(open(t, url))) })
}

// runContract uses one store for all tests, because logins take most of the time.
func runContract(t *testing.T, s *Store) {
	storagetest.Records(t, func(t *testing.T) storage.RecordStore {
		s.prepared.Store(false)
		s.schema = uniqueName()
		t.Cleanup(func() { s.pool.write(context.Background(), s.query("DROP SCHEMA {schema} CASCADE")) })
		return s
	})
}

func TestBehindPooler_Long(t *testing.T) {
	speedtest.Long(t)
	addr := shared(t).Pooler(t)
	runSuite(t, postgrestest.URL(addr))
	checkGroupOutcomes(t, open(t, fresh(addr)))
	raceMigrations(t, fresh(addr))
	checkRefusals(t, fresh(addr))
}

func TestNodesRaceToMigrate_Long(t *testing.T) {
	speedtest.Long(t)
	raceMigrations(t, fresh(shared(t).Addr))
}

func raceMigrations(t *testing.T, url string) {
	later := append(slices.Clone(migrations), []string{`UPDATE {schema}.godwit_records SET body = body || '+'::bytea WHERE key = '0-0'`})
	var s *Store
	for round, known := range [][][]string{migrations, later} {
		var nodes sync.WaitGroup
		for i := range 6 {
			node := open(t, url)
			node.migrations = known
			s = node
			nodes.Go(func() {
				if err := create(t.Context(), node, fmt.Sprintf("%d-%d", round, i)); err != nil {
					t.Error(err)
				}
			})
		}
		nodes.Wait()
	}
	if rec, err := s.Get(t.Context(), "0-0"); string(rec.Body) != "0-0+" {
		t.Errorf("the migration was not applied once: %q, %v", rec.Body, err)
	}
	wantError(t, get(t.Context(), open(t, url), "0-0"), storage.ErrUnsupported, "upgrade godwit")
}

func TestSchemas(t *testing.T) {
	server := shared(t)
	one := open(t, fresh(server.Addr))
	other := open(t, fresh(server.Addr))
	check(t, create(t.Context(), one, "k"))
	wantError(t, get(t.Context(), other, "k"), storage.ErrNotFound, "")
	if version, _ := other.schemaVersion(t.Context()); version != noSchema {
		t.Error("a read has created the schema")
	}
	check(t, create(t.Context(), other, "k"))

	execute(t, server, "DROP SCHEMA "+one.schema+" CASCADE")
	wantError(t, get(t.Context(), one, "k"), storage.ErrUnavailable, "was deleted")
	wantError(t, create(t.Context(), one, "k"), storage.ErrUnavailable, "was deleted")
}

func TestTableWithoutPrimaryKeyGetsNoDuplicates(t *testing.T) {
	server := shared(t)
	s := open(t, fresh(server.Addr))
	check(t, create(t.Context(), s, "k"))
	execute(t, server, "ALTER TABLE "+s.schema+".godwit_records DROP CONSTRAINT godwit_records_pkey")
	wantError(t, create(t.Context(), s, "k"), storage.ErrUnavailable, "pg_restore")
}

func TestRefusals(t *testing.T) { checkRefusals(t, fresh(shared(t).Addr)) }

func checkRefusals(t *testing.T, url string) {
	wantError(t, get(t.Context(), open(t, url+"&password=not-"+postgrestest.Password), "k"), storage.ErrDenied, "PGPASSWORD")
	wantError(t, get(t.Context(), open(t, url+"&dbname=none"), "k"), storage.ErrInvalid, "create the database")
	wantError(t, get(t.Context(), open(t, url+"&options=-c%20none=1"), "k"), storage.ErrInvalid, "PGOPTIONS")
	wantError(t, create(t.Context(), open(t, url+"&sslmode=require"), "k"), storage.ErrUnavailable, "refused TLS")
}

func TestPrivileges(t *testing.T) {
	server := shared(t)
	user := uniqueName()
	execute(t, server, fmt.Sprintf("CREATE USER %s PASSWORD '%s'", user, postgrestest.Password))
	url := fresh(server.Addr) + "&user=" + user
	s := open(t, url)
	wantError(t, create(t.Context(), s, "k"), storage.ErrDenied, "CREATE SCHEMA")
	wantError(t, create(t.Context(), open(t, url+"&schema=public"), "k"), storage.ErrDenied, "denied for schema public")
	execute(t, server, "CREATE SCHEMA "+s.schema+" AUTHORIZATION "+user)
	check(t, create(t.Context(), s, "k"))
}

func TestEnvironmentAndReplacedPasswordFile(t *testing.T) {
	host, port, _ := strings.Cut(shared(t).Addr, ":")
	file := filepath.Join(t.TempDir(), "pgpass")
	for name, value := range map[string]string{"PGHOST": host, "PGPORT": port, "PGUSER": postgrestest.User, "PGPASSFILE": file, "PGPASSWORD": "", "PGSERVICE": ""} {
		t.Setenv(name, value)
	}
	check(t, os.WriteFile(file, []byte("*:*:*:*:old"), 0o600))
	s := open(t, "postgres:///postgres?schema="+uniqueName())
	wantError(t, create(t.Context(), s, "k"), storage.ErrDenied, "password")
	check(t, os.WriteFile(file, []byte("*:*:*:*:"+postgrestest.Password), 0o600))
	check(t, create(t.Context(), s, "k"))
}

func TestLeasesDoNotWait(t *testing.T) {
	s := open(t, fresh(shared(t).Addr)+"&pool_max_conns=1")
	busy, err := s.pool.acquire(t.Context())
	check(t, err)
	defer busy.Release()
	check(t, create(storage.WithPriority(t.Context(), storage.PriorityLease), s, "k"))
}

func TestPreconditionStopsWrite(t *testing.T) {
	s := open(t, fresh(shared(t).Addr))
	check(t, create(t.Context(), s, "first"))
	late := storage.WithPrecondition(t.Context(), func() error { return errors.New("the lease is late") })
	wantError(t, create(late, s, "k"), storage.ErrUnavailable, "the lease is late")
	wantError(t, get(t.Context(), s, "k"), storage.ErrNotFound, "")
}

func TestConnectionLimits(t *testing.T) {
	server := shared(t)
	expect := func(s *Store, want string, wantEnough bool) {
		t.Helper()
		got, enough, err := s.Capacity(t.Context())
		if err != nil || enough != wantEnough || !strings.Contains(got, want) {
			t.Errorf("got %q, %t, %v; want %q, %t", got, enough, err, want, wantEnough)
		}
	}
	expect(open(t, fresh(server.Addr)), "max_connections allows 97", true)
	expect(open(t, fresh(server.Addr)+"&pool_max_conns=90"), "up to 92", false)

	user := uniqueName()
	execute(t, server, fmt.Sprintf("CREATE USER %s PASSWORD '%s' CONNECTION LIMIT 4", user, postgrestest.Password))
	url := fresh(server.Addr) + "&user=" + user
	for others := range 4 {
		s := open(t, url)
		expect(s, fmt.Sprintf("the user allows 4 connections (%d in use)", others), false)
		conn, err := s.pool.acquire(t.Context())
		check(t, err)
		if got, err := crowded(t.Context(), conn.Value()); err != nil || got != (others == 3) {
			t.Errorf("with %d others: crowded = %t, %v", others, got, err)
		}
		conn.Release()
		if others == 3 { // no connection is left for leases
			conn, err = s.pool.acquire(storage.WithPriority(t.Context(), storage.PriorityLease))
			check(t, err)
			conn.Release()
		}
	}
	wantError(t, get(t.Context(), open(t, url), "k"), storage.ErrUnavailable, "raise max_connections")
}
