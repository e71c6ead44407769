//go:build integration || race

package node

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"godwit/node/api/rpctest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// testCommand is a command with settings of its own.
type testCommand struct {
	*Attachment
	t *testing.T
}

// startCommand starts a command whose S3 key is its name.
func startCommand(t *testing.T, dir, name, endpoint string) testCommand {
	t.Helper()
	t.Setenv("AWS_ENDPOINT_URL", endpoint)
	t.Setenv("AWS_ACCESS_KEY_ID", name)
	a, err := Attach(t.Context(), EmbedConfig{DataDir: dir, Logger: nodetest.Logger(t)})
	if err != nil {
		t.Fatal(err)
	}
	c := testCommand{a, t}
	t.Cleanup(c.end)
	return c
}

func (c testCommand) end() {
	c.HTTPClient().CloseIdleConnections()
	if err := c.Close(context.Background()); err != nil {
		c.t.Error(err)
	}
}

func (c testCommand) create(id, source, destination string) error {
	_, err := nodetest.Attached(c.Attachment).CreateTransfer(c.t.Context(), &pb.CreateTransferRequest{
		Transfer: &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: destination}},
	})
	return err
}

// await returns a transfer when it has ended.
func (c testCommand) await(id string) *pb.Transfer {
	c.t.Helper()
	stream, err := nodetest.Attached(c.Attachment).WatchTransfers(c.t.Context(), &pb.WatchTransfersRequest{Ids: []string{id}})
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	final, _ := rpctest.Last(stream) // callers check the state
	return final.GetTransfer()
}

func (c testCommand) get(id, source, destination string) *pb.Transfer {
	c.t.Helper()
	if err := c.create(id, source, destination); err != nil {
		c.t.Fatal(err)
	}
	return c.await(id)
}

func wantCompleted(t *testing.T, got *pb.Transfer) {
	t.Helper()
	if got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("the transfer is %v, want COMPLETED", got)
	}
}

func TestCommandsUseTheirOwnServerAndKeys(t *testing.T) {
	dir := t.TempDir()
	one := nodetest.NewKeyedStore(t, nil)
	two := nodetest.NewKeyedStore(t, nil)
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	first := startCommand(t, dir, "first", one.Endpoint)
	wantCompleted(t, first.get("a", origin.URL("/f"), "s3://bucket/key"))
	second := startCommand(t, dir, "second", two.Endpoint)
	if err := second.create("a", origin.URL("/f"), "s3://bucket/key"); err == nil {
		t.Error("a transfer to another server counts as the same")
	}
	wantCompleted(t, second.get("b", origin.URL("/f"), "s3://bucket/key"))
	copied := filepath.Join(t.TempDir(), "f")
	wantCompleted(t, second.get("c", "s3://bucket/key", "file://"+copied))
	nodetest.CheckContent(t, copied, origin)
	one.WantKeys(t, "first")
	two.WantKeys(t, "second")
}

// If a command with keys for a different server uses the data folder, the transfer is not resumed
// with those keys. The original command, rerun with new keys, finishes the transfer.
func TestTransferWaitsForItsCommand(t *testing.T) {
	dir := t.TempDir()
	store := nodetest.NewKeyedStore(t, func(op, key string) s3test.Fault {
		if op == "PutObject" && key == "old" {
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		}
		return s3test.Fault{}
	})
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	first := startCommand(t, dir, "old", store.Endpoint)
	if got := first.get("a", origin.URL("/f"), "s3://bucket/key"); got.GetStatus() != pb.Transfer_FAILED {
		t.Fatalf("with a key that the store denies the transfer is %v, want FAILED", got)
	}
	first.end()

	other := startCommand(t, dir, "other", nodetest.NewKeyedStore(t, nil).Endpoint)
	retry := &pb.RetryTransferRequest{Id: "a"}
	if _, err := nodetest.Attached(other.Attachment).RetryTransfer(t.Context(), retry); err == nil || !strings.Contains(err.Error(), "different server") {
		t.Errorf("retry with the settings for another server: %v", err)
	}
	again := startCommand(t, dir, "new", store.Endpoint)
	if _, err := nodetest.Attached(again.Attachment).RetryTransfer(t.Context(), retry); err != nil {
		t.Fatal(err)
	}
	wantCompleted(t, again.await("a"))
	store.WantKeys(t, "old new")
}
