//go:build integration

package chaos

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/client"
	"godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
	"godwit/storage/state/postgres/postgrestest"
)

// failoverCluster is a cluster whose state store URL lists a PostgreSQL primary and its standby.
type failoverCluster struct {
	t             *testing.T
	first, second *postgrestest.Server
	nodes         []*server
	origin        *webtest.Origin
	root          string
	// hook is the URL of a webhook receiver, and events has the last event for each path.
	hook   string
	events sync.Map
}

func newFailoverCluster(t *testing.T, size int) *failoverCluster {
	speedtest.Long(t)
	t.Parallel()
	c := &failoverCluster{t: t, first: postgrestest.New(t), root: t.TempDir(), origin: webtest.New(t, webtest.Options{Size: 1000, Seed: 1})}
	c.second = c.first.Standby(t)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		event, _ := io.ReadAll(r.Body)
		c.events.Store(r.URL.Path, string(event))
	}))
	t.Cleanup(receiver.Close)
	c.hook = receiver.URL
	key := filepath.Join(t.TempDir(), "key")
	postgrestest.Check(t, os.WriteFile(key, []byte(strings.Repeat("0123456789abcdef", 4)), 0o600))
	for i := range size {
		c.nodes = append(c.nodes, serve(t, nil, "--name", fmt.Sprint("n", i), "--secrets-key-file", key, "--file-root", c.root,
			"--state-store", postgrestest.URL(c.first.Addr+","+c.second.Addr)))
	}
	return c
}

func (c *failoverCluster) sql(db *postgrestest.Server, statements ...string) (rows [][][]byte) {
	c.t.Helper()
	for _, statement := range statements {
		var err error
		rows, err = postgrestest.Query(postgrestest.URL(db.Addr), statement)
		postgrestest.Check(c.t, err)
	}
	return rows
}

func (c *failoverCluster) await(db *postgrestest.Server, query string) {
	c.t.Helper()
	postgrestest.Check(c.t, postgrestest.Await(c.t.Context(), postgrestest.URL(db.Addr), query))
}

// replicateSynchronously makes commits wait for the standby.
func (c *failoverCluster) replicateSynchronously() {
	c.sql(c.first, "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()", "CHECKPOINT")
	c.await(c.first, "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'")
}

func (c *failoverCluster) failOver() {
	c.first.Crash()
	c.sql(c.second, "SELECT pg_promote()")
}

// run runs a command once, and returns its exit code and its output in one line.
func (c *failoverCluster) run(args ...string) (int, string) {
	c.t.Helper()
	got := godwit(c.t, environment(c.t), append(args, "--server", c.nodes[0].url)...)
	return got.code, strings.Join(strings.Fields(got.stdout+got.stderr), " ")
}

// repeat runs a command until done accepts its result, and returns the output.
func (c *failoverCluster) repeat(done func(code int, output string) bool, args ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout)
	defer cancel()
	for {
		code, output := c.run(args...)
		if done(code, output) {
			return output
		}
		if retry.Sleep(ctx, 500*time.Millisecond) != nil {
			c.t.Fatalf("%v: exit code %d: %s", args, code, output)
		}
	}
}

func (c *failoverCluster) succeed(args ...string) string {
	c.t.Helper()
	return c.repeat(func(code int, _ string) bool { return code == 0 }, args...)
}

func (c *failoverCluster) awaitStatus(text string) {
	c.t.Helper()
	c.repeat(func(_ int, output string) bool { return strings.Contains(output, text) }, "status")
}

func (c *failoverCluster) create(group string) {
	c.succeed("completion", "create", group, "--policy", "all-succeeded", "--webhook", c.hook+"/"+group)
	c.add(group, "a")
}

func (c *failoverCluster) add(group, name string) {
	id := group + "-" + name
	c.succeed("get", c.origin.URL("/"+id), filepath.Join(c.root, id), "--id", id, "--completion-group", group, "--detach")
}

// missingMembers is the error of a group that was open during a rollback.
const missingMembers = "members may be missing"

// finish enables a group, and checks that it succeeds, sends its event and has its files.
func (c *failoverCluster) finish(group string, names ...string) {
	c.t.Helper()
	c.succeed("completion", "enable", group)
	output := c.succeed("completion", "wait", group)
	event, _ := c.events.Load("/" + group)
	for _, text := range []string{output, fmt.Sprint(event)} {
		if !strings.Contains(text, group) || strings.Contains(text, missingMembers) {
			c.t.Errorf("group %s, want it to succeed: %s", group, text)
		}
	}
	c.wantFiles(group, names...)
}

// awaitFailure checks that a group fails because of a rollback, and does not send its event.
func (c *failoverCluster) awaitFailure(group string) {
	c.t.Helper()
	c.repeat(func(code int, output string) bool {
		return code != 0 && strings.Contains(output, missingMembers)
	}, "completion", "wait", group)
	c.awaitStatus(missingMembers)
	if shown := c.succeed("completion", "show", group); !strings.Contains(shown, missingMembers) {
		c.t.Errorf("completion show lacks the error: %s", shown)
	}
	if event, sent := c.events.Load("/" + group); sent {
		c.t.Errorf("the failed group %s sent its event: %s", group, event)
	}
}

func (c *failoverCluster) wantFiles(group string, names ...string) {
	c.t.Helper()
	for _, name := range names {
		matches(c.t, filepath.Join(c.root, group+"-"+name), c.origin.Content())
	}
}

func TestFailoverWithoutLostCommits_Long(t *testing.T) {
	c := newFailoverCluster(t, 3)
	c.replicateSynchronously()
	c.create("open")
	c.failOver()
	c.add("open", "b")
	c.finish("open", "a", "b")
	if status := c.succeed("status"); strings.Contains(status, "rollback") {
		t.Errorf("status reports a rollback: %s", status)
	}
}

func TestFailoverWithLostCommits_Long(t *testing.T) {
	c := newFailoverCluster(t, 3)
	c.replicateSynchronously()
	c.create("before")
	c.finish("before", "a")
	c.create("open")
	c.sql(c.first, "ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()")
	c.sql(c.second, "ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()")
	c.await(c.first, "SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_stat_replication)")
	c.add("open", "lost")
	c.failOver()
	c.add("open", "c")
	c.awaitStatus("rollback detected")
	c.succeed("completion", "enable", "open")
	c.awaitFailure("open")
	c.wantFiles("open", "a", "c")
	c.finish("before")

	for _, n := range c.nodes {
		n.Kill()
	}
	for _, n := range c.nodes {
		n.run(client.Config{})
	}
	c.awaitStatus("rollback detected")
	c.awaitFailure("open")
	c.create("after")
	c.finish("after", "a")
}

// contents returns a hash of all records on a server.
func (c *failoverCluster) contents(db *postgrestest.Server) string {
	return string(c.sql(db, "SELECT md5(string_agg(key || version, '' ORDER BY key)) FROM godwit.godwit_records")[0][0])
}

func TestFormerPrimaryReturns_Long(t *testing.T) {
	c := newFailoverCluster(t, 3)
	c.replicateSynchronously()
	c.create("open")
	c.sql(c.first, "ALTER SYSTEM RESET synchronous_standby_names") // applies after the restart
	c.failOver()
	c.add("open", "b") // until a node uses the new primary, the failover looks like a promotion by mistake
	postgrestest.Check(t, c.first.Start())
	before := c.contents(c.first)
	c.add("open", "c")
	c.nodes[0].Kill()
	c.nodes[0].run(client.Config{})
	c.finish("open", "a", "b", "c")

	c.second.Crash()
	c.awaitStatus("former primary")
	postgrestest.Check(t, c.second.Start())
	c.create("after")
	c.finish("after", "a")
	if c.contents(c.first) != before {
		t.Error("nodes wrote to the former primary")
	}
}

func TestStandbyIsPromotedByMistake_Long(t *testing.T) {
	c := newFailoverCluster(t, 3)
	c.create("open")
	c.await(c.second, "SELECT 1 FROM pg_tables WHERE tablename = 'godwit_records'")
	c.sql(c.second, "SELECT pg_promote()")
	before := c.contents(c.second)
	c.add("open", "b")
	c.nodes[0].Kill()
	c.nodes[0].run(client.Config{})
	c.add("open", "c")
	c.sql(c.first, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'godwit'")
	c.finish("open", "a", "b", "c")
	if c.contents(c.second) != before {
		t.Error("nodes wrote to the promoted standby")
	}
}

func TestStatusNamesTheDatabaseFault_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	for cause, begin := range map[string]func(*failoverCluster){
		"read-only": func(c *failoverCluster) {
			c.sql(c.first, "ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
			c.await(c.first, "SELECT 1 WHERE current_setting('transaction_read_only') = 'on'")
		},
		"synchronous standby": func(c *failoverCluster) {
			c.replicateSynchronously()
			c.second.Crash()
		},
		"for a lock": func(c *failoverCluster) {
			conn, err := pgconn.Connect(c.t.Context(), postgrestest.URL(c.first.Addr))
			postgrestest.Check(c.t, err)
			c.t.Cleanup(func() { conn.Conn().Close() })
			postgrestest.Check(c.t, conn.Exec(c.t.Context(), "BEGIN; LOCK godwit.godwit_records").Close())
		},
	} {
		t.Run(cause, func(t *testing.T) {
			c := newFailoverCluster(t, 1)
			begin(c)
			c.repeat(func(code int, output string) bool { return code != 0 && strings.Contains(output, cause) }, "completion", "create", "g")
			c.awaitStatus(cause)
			if _, output := c.run("completion", "show", "g"); strings.Contains(output, "effect") {
				t.Errorf("a read reports an unknown outcome: %s", output)
			}
		})
	}
}
