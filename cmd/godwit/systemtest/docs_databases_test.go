//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/postgres/postgrestest"
)

// TestManualRestoresADatabase runs the commands of databases.md with a real PostgreSQL.
func TestManualRestoresADatabase(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	store := s3test.NewFake(t)
	host := postgrestest.NewHost(t, cloudtest.Environ(nil,
		"AWS_ENDPOINT_URL="+store.Endpoint, "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey))
	program, err := exec.LookPath("godwit")
	postgrestest.Check(t, err)
	content, err := os.ReadFile(program) // the user of the server may be unable to read the original
	postgrestest.Check(t, err)
	postgrestest.Check(t, os.WriteFile(filepath.Join(host.Dir, "godwit"), content, 0o755))

	page := strings.ReplaceAll(readPage(t, filepath.Join(repositoryRoot, "docs/databases.md")), "/usr/local/bin", host.Dir)
	page = strings.ReplaceAll(page, "$(date +%F)", "$DAY") // the test may run at midnight
	var blocks []string
	for i, part := range strings.Split(page, "```") {
		if i%2 == 1 && !strings.HasPrefix(part, "console") { // TestManualExamples runs those
			_, code, _ := strings.Cut(part, "\n")
			blocks = append(blocks, code)
		}
	}
	if len(blocks) != 6 {
		t.Fatalf("the page has %d code blocks, want 6", len(blocks))
	}
	dump := blocks[0]
	alert := blocks[1]
	settings := blocks[2]
	baseBackup := blocks[3]
	restoreWAL := blocks[4]
	unpack := blocks[5]
	postgrestest.Check(t, os.WriteFile(filepath.Join(host.Dir, "restore-wal"), []byte(restoreWAL), 0o755))
	host.Env = append(host.Env, "DAY=2030-01-02", "PGDATABASE=shop")
	sh := func(script string) string {
		t.Helper()
		output, err := host.Shell(script)
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return strings.TrimSpace(output)
	}
	query := func(sql string) string { t.Helper(); return sh(fmt.Sprintf("psql -Atqc %q", sql)) }

	sh("initdb --no-sync --wal-segsize=1 && cat >>$PGDATA/postgresql.conf <<'END'\n" + settings + "END")
	stop, err := host.Serve()
	postgrestest.Check(t, err)
	t.Cleanup(stop)
	if _, err := host.Shell(dump); err == nil {
		t.Error("the dump of a missing database succeeded")
	}
	if output, err := host.Shell(alert); err == nil || output == "" {
		t.Errorf("no alert for a missing dump: %v, %q", err, output)
	}
	sh("createdb shop")
	query("CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id")
	if output := sh(dump) + sh(alert) + sh(baseBackup); output != "" {
		t.Errorf("cron would mail %q", output)
	}
	var segments []string
	for range 3 {
		query("INSERT INTO orders SELECT generate_series(1, 1000)")
		segments = append(segments, query("SELECT pg_walfile_name(pg_switch_wal())"))
	}
	postgrestest.Check(t, postgrestest.Await(t.Context(), host.URL(), "SELECT FROM pg_stat_archiver WHERE last_archived_wal >= '"+segments[2]+"'"))
	stop()
	sh("rm -r $PGDATA $HOME/.local")
	sh(unpack)

	// The bucket disappears when the second segment is requested.
	var missing atomic.Bool
	store.SetFaults(func(call s3test.Call) s3test.Fault {
		if strings.HasSuffix(call.Name, segments[1]) || missing.Load() {
			missing.Store(true)
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchBucket"}
		}
		return s3test.Fault{}
	})
	expectStop := func(fault string) {
		t.Helper()
		stop, err := host.Serve()
		if err == nil {
			defer stop()
			t.Fatalf("%s: the server opened with %s rows", fault, query("SELECT count(*) FROM orders"))
		}
		if !strings.Contains(err.Error(), `could not restore file "`+segments[1]) {
			t.Fatalf("%s: %v", fault, err)
		}
	}
	expectStop("missing bucket")

	store.SetFaults(func(call s3test.Call) s3test.Fault {
		if strings.HasSuffix(call.Name, segments[1]) {
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchKey"}
		}
		return s3test.Fault{}
	})
	expectStop("listed segment is not found")

	// The store drops all connections for a while, from the request for the last segment on.
	var dropped atomic.Int32
	store.SetFaults(func(call s3test.Call) s3test.Fault {
		began := strings.HasSuffix(call.Name, segments[2]) || dropped.Load() > 0
		return s3test.Fault{Drop: began && dropped.Add(1) <= 8}
	})
	stop, err = host.Serve()
	postgrestest.Check(t, err)
	t.Cleanup(stop)
	if rows := query("SELECT count(*) FROM orders"); rows != "4000" {
		t.Errorf("recovered %s rows, want 4000", rows)
	}

	sh("godwit cp -q s3://backup/dumps/shop-$DAY.dump shop.dump && pg_restore --clean -d shop shop.dump")
	if rows := query("SELECT count(*) FROM orders"); rows != "1000" {
		t.Errorf("the dump has %s rows, want 1000", rows)
	}
}
