// Package postgrestest runs PostgreSQL and PgBouncer on loopback, and a proxy that injects faults.
package postgrestest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// User and Password are the superuser credentials for all test servers.
const (
	User     = "tester"
	Password = "database-secret"
)

// URL returns the URL of the database at addr. The URL already has a query, so append further parameters with "&".
func URL(addr string) string {
	return "postgres://" + User + ":" + Password + "@" + addr + "/postgres?sslmode=disable"
}

// Server is an instance of PostgreSQL 15 or later. Its default collation does not sort strings in byte order.
type Server struct {
	// Addr is its "127.0.0.1:port".
	Addr string

	// Settings holds extra command-line arguments, such as "--fsync=on", that take effect the next time the server
	// starts.
	Settings []string

	dir  string
	stop func()
}

// New starts a server that is closed when the test ends.
func New(tb testing.TB) *Server {
	tb.Helper()
	speedtest.Full(tb)
	s, err := Open()
	Check(tb, err)
	tb.Cleanup(s.Close)
	return s
}

// Open starts a server. The caller must close it.
func Open() (*Server, error) { return open(initialize) }

func initialize(dir string) error {
	if err := os.WriteFile(filepath.Join(dir, "password"), []byte(Password), 0o644); err != nil {
		return err
	}
	return run(dir, "initdb", "--pgdata=data", "--no-sync", "--username="+User, "--pwfile=password", "--auth-host=scram-sha-256",
		"--auth-local=trust", "--encoding=UTF8", "--locale-provider=icu", "--icu-locale=en-US")
}

// Standby starts a server that replicates s.
func (s *Server) Standby(tb testing.TB) *Server {
	tb.Helper()
	return s.backUp(tb, "--write-recovery-conf")
}

// Copy starts a primary from a base backup of s.
func (s *Server) Copy(tb testing.TB) *Server {
	tb.Helper()
	return s.backUp(tb)
}

func (s *Server) backUp(tb testing.TB, options ...string) *Server {
	tb.Helper()
	other, err := open(func(dir string) error {
		return run(dir, "pg_basebackup", append(options, "--pgdata=data", "--no-sync", "--checkpoint=fast", "--dbname="+URL(s.Addr))...)
	})
	Check(tb, err)
	tb.Cleanup(other.Close)
	return other
}

// Upgrade stops the server, moves its data to a new database system with pg_upgrade, and starts it again.
func (s *Server) Upgrade(tb testing.TB) {
	tb.Helper()
	postgres, err := command("", "postgres")
	Check(tb, err)
	programs, err := filepath.EvalSymlinks(postgres.Path)
	Check(tb, err)
	Check(tb, run(s.dir, "pg_ctl", "stop", "--pgdata=data"))
	Check(tb, os.Rename(filepath.Join(s.dir, "data"), filepath.Join(s.dir, "old")))
	Check(tb, initialize(s.dir))
	Check(tb, run(s.dir, "pg_upgrade", "--old-datadir=old", "--new-datadir=data", "--old-bindir="+filepath.Dir(programs),
		"--username="+User, "--no-sync", "--link"))
	Check(tb, s.Start())
}

func open(create func(dir string) error) (*Server, error) {
	dir, err := newFolder()
	if err != nil {
		return nil, err
	}
	s := &Server{Addr: webtest.FreeAddress(), dir: dir}
	if err = create(dir); err == nil {
		err = s.Start()
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Start restarts the server after Crash. It runs with fsync disabled, because fsync matters only if the whole machine
// crashes.
func (s *Server) Start() (err error) {
	host, port, _ := net.SplitHostPort(s.Addr)
	args := []string{"-D", "data", "-h", host, "-p", port, "--unix-socket-directories=", "--fsync=off", "--shared-buffers=16MB"}
	// Otherwise the checkpoint of one base backup can remove the log that a concurrent one needs.
	args = append(args, "--wal-keep-size=256MB")
	s.stop, err = serve(URL(s.Addr), s.dir, "postgres", append(args, s.Settings...)...)
	return err
}

// Crash stops the server immediately. Changes that are not yet in its write-ahead log are lost.
func (s *Server) Crash() {
	if s.stop != nil {
		s.stop()
	}
}

// Close stops the server and removes its files.
func (s *Server) Close() {
	s.Crash()
	_ = os.RemoveAll(s.dir)
}

// Pooler starts PgBouncer in transaction mode, with two sessions that are reset after each transaction, and
// returns its address.
func (s *Server) Pooler(tb testing.TB) string {
	tb.Helper()
	return s.PoolerFor(tb, s.Addr)
}

// PoolerFor is like Pooler, but reaches the server through another loopback address.
func (s *Server) PoolerFor(tb testing.TB, server string) string {
	tb.Helper()
	addr := webtest.FreeAddress()
	host, port, _ := net.SplitHostPort(addr)
	_, serverPort, _ := net.SplitHostPort(server)
	settings := fmt.Sprintf(`[databases]
postgres = host=%[1]s port=%[3]s
[pgbouncer]
listen_addr = %[1]s
listen_port = %[2]s
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
default_pool_size = 2
server_round_robin = 1
server_reset_query_always = 1
`, host, port, serverPort)
	Check(tb, os.WriteFile(filepath.Join(s.dir, "pgbouncer.ini"), []byte(settings), 0o644))
	Check(tb, os.WriteFile(filepath.Join(s.dir, "users"), fmt.Appendf(nil, "%q %q\n", User, Password), 0o644))
	stop, err := serve(URL(addr), s.dir, "pgbouncer", "pgbouncer.ini")
	Check(tb, err)
	tb.Cleanup(stop)
	return addr
}

// Query runs SQL on a new connection, and returns the rows of the last statement as text.
func Query(url, sql string) ([][][]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err = errors.Join(err, conn.Close(ctx)); err != nil {
		return nil, err
	}
	return results[len(results)-1].Rows, nil
}

// Await repeats a query until it returns a row.
func Await(ctx context.Context, url, sql string) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for {
		rows, err := Query(url, sql)
		if len(rows) > 0 {
			return nil
		}
		if ended := retry.Sleep(ctx, 20*time.Millisecond); ended != nil {
			return fmt.Errorf("wait for %s: %w", sql, errors.Join(ended, err))
		}
	}
}
