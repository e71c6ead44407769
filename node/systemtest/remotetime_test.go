//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// TestRemoteTime checks that a result gets the modification time of the file on the server.
func TestRemoteTime(t *testing.T) {
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	path := filepath.Join(t.TempDir(), "f")
	n := startNode(t, config.Config{FileRoots: []string{filepath.Dir(path)}, EgressAllow: []string{"127.0.0.0/8"}})
	_, err := nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + path}, RemoteTime: true,
	}})
	if err != nil {
		t.Fatal(err)
	}
	if got := nodetest.Await(t, nodetest.RPC(n)); got.GetStatus() != pb.Transfer_COMPLETED || !got.GetRemoteTime() {
		t.Fatalf("the download ended as %v, want COMPLETED with remoteTime", got)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := info.ModTime().UTC().Truncate(time.Hour), time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC); !got.Equal(want) {
		t.Errorf("the time is %v, want %v", info.ModTime(), want)
	}
}
