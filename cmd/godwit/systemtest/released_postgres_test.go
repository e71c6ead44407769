//go:build (integration || race) && linux

package systemtest

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/state/postgres/postgrestest"
)

// The files of an archive that have the database: at the end, and before the inbox had any files.
const (
	postgresDump = "state.sql"
	earlierDump  = "earlier.sql"
)

// TestReleasedStateInPostgres_Long restores the databases of killed services, and finishes their work.
func TestReleasedStateInPostgres_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	forEachRelease(t, "../testdata/released/postgres", func(r *released) {
		address, stop := r.startOnPostgres(r.restore(postgresDump))
		defer stop(syscall.SIGTERM)

		c := r.client(address)
		r.wait(c, "secret", func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		r.checkFile("files/secret")
		r.checkResumed("secret")
		r.finishInbox(address)
	})
}

// TestReleasedCheckpoint_Long restores a database that does not know the last run of an inbox. Only the checkpoint in
// the data folder names the files whose sources that run has removed.
func TestReleasedCheckpoint_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	forEachRelease(t, "../testdata/released/postgres", func(r *released) {
		if !r.has(earlierDump) {
			r.Skip("this release has no checkpoints")
		}
		address, stop := r.startOnPostgres(r.restore(earlierDump))
		defer stop(syscall.SIGTERM)
		r.finishInbox(address)
	})
}

// TestWriteReleasedStateInPostgres is like TestWriteReleasedState.
func TestWriteReleasedStateInPostgres(t *testing.T) {
	r := newReleased(t, releasedProgram(t), true)
	database := postgrestest.New(t)
	r.writeFile("secrets.key", strings.Repeat("5e", 32))
	if err := os.Mkdir(r.path("files"), 0o755); err != nil {
		t.Fatal(err)
	}
	address, stop := r.startOnPostgres(database)
	c := r.client(address)
	r.transfer(c.Create(t.Context(), &pb.Transfer{
		Id: "secret", Source: &pb.Endpoint{Url: releasedURL("secret")}, Destination: &pb.Endpoint{Url: here + "files/secret"},
		Headers: []*pb.Header{{Name: "Authorization", Value: releasedToken}},
	}, true))
	r.wait(c, "secret", func(t *pb.Transfer) bool { return t.GetProgress().GetBytesDone() > 1<<20 })
	r.transfer(c.Pause(t.Context(), "secret")) // makes the parts durable
	r.transfer(c.Resume(t.Context(), "secret"))
	r.createInbox(address)
	r.dump(database, earlierDump)
	r.fillInbox(address)
	stop(syscall.SIGKILL)
	r.dump(database, postgresDump)
	r.pack("../testdata/released/postgres/new.tar.gz")
}

func (r *released) dump(database *postgrestest.Server, name string) {
	script, err := database.Dump()
	postgrestest.Check(r.T, err)
	r.writeFile(name, string(script))
}

func (r *released) restore(dump string) *postgrestest.Server {
	database := postgrestest.New(r.T)
	script, err := os.ReadFile(r.path(dump))
	postgrestest.Check(r.T, err)
	postgrestest.Check(r.T, database.Restore(script))
	return database
}

func (r *released) startOnPostgres(database *postgrestest.Server) (string, func(os.Signal)) {
	return r.startNode("--data-dir", "node", "--state-store", postgrestest.URL(database.Addr), "--secrets-key-file", "secrets.key")
}
