//go:build integration || race

package systemtest

import (
	"path/filepath"
	"testing"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

func TestTakeoverFromAKilledProcess(t *testing.T) {
	t.Parallel()
	const size = 96 << 20
	origin := webtest.New(t, webtest.Options{Seed: 4, Size: size, Behavior: webtest.Behavior{Rate: 16 << 20}})
	dir := t.TempDir()
	dest := filepath.Join(t.TempDir(), "f")
	other := nodetest.StartHost(t, dir)
	_, err := nodetest.Attached(other).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
		Transfer: &pb.Transfer{Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + dest}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := origin.WaitServed(t.Context(), size/2); err != nil {
		t.Fatal(err)
	}
	if err := other.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-other.Closed()
	origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
	got := nodetest.FollowToEnd(t, mustAttach(t, dir))
	if got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the takeover the transfer ended as %v, want COMPLETED", got)
	}
	nodetest.CheckContent(t, dest, origin)
	// Only the bytes in flight are fetched again. (The origin's count is less precise, because it
	// includes the buffers of closed connections.)
	if received := got.GetProgress().GetBytesOnWire(); received > size+64<<20 {
		t.Errorf("received %d bytes of a file of %d", received, size)
	}
}
