//go:build linux

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/postgres/postgrestest"
)

// postgresDump is the file of an archive that has the database.
const postgresDump = "state.sql"

// TestReleasedStateInPostgres restores the databases of killed services, and finishes their work.
func TestReleasedStateInPostgres(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	forEachRelease(t, "testdata/released/postgres", func(r *released) {
		database := postgrestest.New(r.T)
		script, err := os.ReadFile(r.path(postgresDump))
		postgrestest.Check(r.T, err)
		postgrestest.Check(r.T, database.Restore(script))
		address, stop := r.startOnPostgres(database)
		defer stop(syscall.SIGTERM)

		c := r.client(address)
		r.wait(c, "secret", func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		r.checkFile("files/secret")
		r.checkResumed("secret")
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
	r.writeInbox(address)
	stop(syscall.SIGKILL)

	script, err := database.Dump()
	postgrestest.Check(t, err)
	r.writeFile(postgresDump, string(script))
	r.pack("testdata/released/postgres/new.tar.gz")
}

func (r *released) startOnPostgres(database *postgrestest.Server) (string, func(os.Signal)) {
	return r.startNode("--data-dir", "node", "--state-store", postgrestest.URL(database.Addr), "--secrets-key-file", "secrets.key")
}
