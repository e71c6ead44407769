package postgres

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/state/postgres/postgrestest"
)

func proxyTo(t *testing.T, server *postgrestest.Server) *postgrestest.Proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	proxy := postgrestest.NewProxy(listener, server.Addr)
	t.Cleanup(proxy.Close)
	return proxy
}

// behindProxy returns a store that has the record "first", and three idle connections.
func behindProxy(t *testing.T) (*Store, *postgrestest.Proxy) {
	proxy := proxyTo(t, shared(t))
	s := open(t, fresh(proxy.Addr))
	for range 3 {
		check(t, s.pool.others.conns.CreateResource(t.Context()))
	}
	check(t, create(t.Context(), s, "first"))
	return s, proxy
}

// wantRecovery checks that at most one read of a record fails.
func wantRecovery(t *testing.T, s *Store, key string) {
	t.Helper()
	if err := get(t.Context(), s, key); err != nil {
		wantError(t, err, storage.ErrUnavailable, "")
		check(t, get(t.Context(), s, key))
	}
}

func await(t *testing.T, server *postgrestest.Server, sql string) {
	t.Helper()
	check(t, postgrestest.Await(t.Context(), postgrestest.URL(server.Addr), sql))
}

func configure(t *testing.T, server *postgrestest.Server, name, value string) {
	t.Helper()
	execute(t, server, "ALTER SYSTEM SET "+name+" = '"+value+"'")
	execute(t, server, "SELECT pg_reload_conf()")
	await(t, server, "SELECT 1 WHERE current_setting('"+name+"') = '"+value+"'")
}

func TestLostReplyToCommit(t *testing.T) {
	s, proxy := behindProxy(t)
	proxy.LoseEvery.Store(1)
	err := create(t.Context(), s, "k")
	wantError(t, err, storage.ErrUnknown, "")
	version, err := storage.Settle(t.Context(), s, "k", []byte("k"), "", err)
	check(t, err)
	_, err = s.CompareAndSwap(t.Context(), "k", []byte("next"), version)
	wantError(t, err, storage.ErrUnknown, "")
	version, err = storage.Settle(t.Context(), s, "k", []byte("next"), version, err)
	check(t, err)
	wantError(t, s.Delete(t.Context(), "k", version), storage.ErrUnknown, "")
	wantError(t, get(t.Context(), s, "k"), storage.ErrNotFound, "")
}

func TestErrorsThatMayFollowACommit(t *testing.T) {
	for _, err := range []*pgconn.PgError{
		{SeverityUnlocalized: "FATAL", Code: "57P01"},
		{SeverityUnlocalized: "PANIC", Code: codeDiskFull},
		{SeverityUnlocalized: "ERROR", Code: codeProtocol},
	} {
		wantError(t, requestFailure(err).of("swap", "k"), storage.ErrUnknown, err.Code)
	}
}

func TestDroppedConnections(t *testing.T) {
	s, proxy := behindProxy(t)
	proxy.Drop()
	wantRecovery(t, s, "first")
}

func TestHalfOpenConnections_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	s, proxy := behindProxy(t)
	proxy.Silence()
	wantRecovery(t, s, "first")
}

func TestCommitSurvivesCrash_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	server := postgrestest.New(t)
	configure(t, server, "synchronous_commit", "off")
	configure(t, server, "wal_writer_delay", "10s")
	s := open(t, fresh(server.Addr))
	check(t, create(t.Context(), s, "k"))
	server.Crash()
	check(t, server.Start())
	wantRecovery(t, s, "k")
}

func TestFailover_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	primary := postgrestest.New(t)
	standby := primary.Standby(t)
	wantError(t, get(t.Context(), open(t, fresh(standby.Addr)), "k"), storage.ErrUnavailable, "specify the primary")
	s := open(t, fresh(primary.Addr+","+standby.Addr))
	check(t, create(t.Context(), s, "before"))
	await(t, standby, s.query("SELECT key FROM {schema}.godwit_records").sql)
	if risks, err := s.Risks(t.Context()); len(risks) != 2 || !strings.Contains(risks[1], "asynchronous") {
		t.Errorf("risks: %q, %v", risks, err)
	}

	// The former primary keeps its connections, and would not find the new record.
	configure(t, primary, "default_transaction_read_only", "on")
	execute(t, standby, "SELECT pg_promote()")
	check(t, create(t.Context(), open(t, postgrestest.URL(standby.Addr)+"&schema="+s.schema), "after"))
	wantRecovery(t, s, "after")
	check(t, create(t.Context(), s, "next"))
}

func TestUnreplicatedCommitStaysInvisible_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	server := postgrestest.New(t)
	s := open(t, fresh(server.Addr))
	check(t, create(t.Context(), s, "first"))
	standby := server.Standby(t)
	configure(t, server, "synchronous_standby_names", "*")
	execute(t, server, "CHECKPOINT") // the checkpointer announces the setting
	standby.Crash()

	conn, err := s.pool.acquire(t.Context())
	check(t, err)
	defer conn.Destroy()
	ctx, giveUp := context.WithCancel(t.Context())
	go func() {
		defer giveUp()
		postgrestest.Await(ctx, postgrestest.URL(server.Addr), "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
	}()
	if _, err := transact(ctx, conn.Value(), s.pool.primary.current(), []statement{s.query(insertRecord, "k", "1", "body")}); err == nil {
		t.Fatal("the commit has not waited")
	}
	disconnect(conn.Value())
	<-conn.Value().CleanupDone()
	wantError(t, get(t.Context(), s, "k"), storage.ErrNotFound, "")
	check(t, standby.Start())
	await(t, server, s.query("SELECT 1 FROM {schema}.godwit_records WHERE key = 'k'").sql)
}

func TestOutageNamesTheDatabase(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	database := listener.Addr().String() + "/jobs"
	s := open(t, "postgres://user:"+postgrestest.Password+"@"+database)
	wantError(t, get(t.Context(), s, "k"), storage.ErrUnavailable, "postgres://"+database)
}
