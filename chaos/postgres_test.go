//go:build integration

package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
	"godwit/storage/state/postgres/postgrestest"
)

// TestStateMovesThroughPostgres_Long moves a cluster from S3 to PostgreSQL behind a pooler, and back. Each store
// completes a transfer that the one before has accepted, and no output has the password.
func TestStateMovesThroughPostgres_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	fake := s3test.NewFake(t)
	origin := webtest.New(t, webtest.Options{Size: mib, Seed: 1})
	inS3 := "s3://state/cluster?endpoint=" + fake.Endpoint
	database := postgrestest.URL(postgrestest.New(t).Pooler(t)) + "&spool=" + inS3
	root := t.TempDir()
	key := filepath.Join(root, "key")
	passfile := filepath.Join(root, "pgpass")
	postgrestest.Check(t, os.WriteFile(key, []byte(strings.Repeat("0123456789abcdef", 4)), 0o600))
	postgrestest.Check(t, os.WriteFile(passfile, nil, 0o600))
	env := append(reachS3(fake), "GODWIT_SECRETS_KEY_FILE="+key, "PGPASSFILE="+passfile)
	var shown strings.Builder
	run := func(store string, code int, want string, args ...string) {
		t.Helper()
		got := godwit(t, append(environment(t, env...), "GODWIT_STATE_STORE="+store), args...)
		shown.WriteString(got.stdout + got.stderr)
		if got.code != code || !strings.Contains(got.stdout+got.stderr, want) {
			t.Errorf("%v: %+v, want exit code %d and %q", args, got, code, want)
		}
	}
	run(database, 0, "postgres://", "serve", "--help")
	run(database, 0, "fsync is off", "doctor", "--api-addr", "127.0.0.1:0")
	run(database+"&password=not-"+postgrestest.Password, 3, "authentication failed", "state", "fsck")
	run(database+"&password=@"+postgrestest.Password, 2, "percent-encode", "state", "fsck")

	var backup, id string
	for _, store := range []string{inS3, database, inS3} {
		if backup != "" {
			run(store, 0, "", "state", "import", backup, "--replace")
		}
		s := serve(t, env, "--state-store", store, "--file-root", root)
		if id != "" {
			_, err := s.Client.Start(t.Context(), id)
			postgrestest.Check(t, err)
			if last := s.ended(id); last.GetStatus() != pb.Transfer_COMPLETED {
				t.Errorf("after the move: %v", last)
			}
		}
		id += "t"
		_, err := s.Create(t.Context(), &pb.Transfer{
			Id: id, Source: &pb.Endpoint{Url: origin.URL("/f?signature=sealed")}, Destination: &pb.Endpoint{Url: "s3://results/" + id},
		}, false)
		postgrestest.Check(t, err)
		if store == database {
			run("", 0, "", "put", "-", "s3://results/spooled", "--server", s.url)
			run("", 3, "path.denied", "put", "file://"+passfile, "s3://results/stolen", "--server", s.url, "-o", "json")
			run("", 0, "", "node", "ls", "--server", s.url, "-o", "json")
		}
		s.healthy()
		shown.WriteString(s.fetch("/metrics", ""))
		postgrestest.Check(t, s.Signal(syscall.SIGTERM))
		shown.WriteString(wait(t, s.Process).stderr)
		backup = filepath.Join(root, id+".tar")
		run(store, 0, "", "state", "export", backup)
		run(store, 0, "", "state", "fsck")
	}
	if strings.Contains(shown.String(), postgrestest.Password) {
		t.Errorf("the password is shown:\n%s", &shown)
	}
}
