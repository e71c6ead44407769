//go:build integration || race

package node

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"connectrpc.com/connect"

	"godwit/internal/cloudtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// startHost runs another process that serves the data dir.
func startHost(t *testing.T, dir string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = cloudtest.Environ(os.Environ(), hostDir+"="+dir)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		t.Fatalf("the other process says %q, %v", line, err)
	}
	return cmd
}

func TestTakeoverFromAKilledProcess(t *testing.T) {
	t.Parallel()
	const size = 96 << 20
	origin := webtest.New(t, webtest.Options{Seed: 4, Size: size, Behavior: webtest.Behavior{Rate: 16 << 20}})
	dir := t.TempDir()
	dest := filepath.Join(t.TempDir(), "f")
	other := startHost(t, dir)
	ours := mustAttach(t, dir)
	_, err := attached(ours).CreateTransfer(t.Context(), connect.NewRequest(&pb.CreateTransferRequest{
		Transfer: &pb.Transfer{Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + dest}},
	}))
	if err != nil {
		t.Fatal(err)
	}
	if err := origin.WaitServed(t.Context(), size/2); err != nil {
		t.Fatal(err)
	}
	if err := other.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-ours.Closed()
	origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
	got := goOn(t, dir)
	if got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the takeover the transfer ended as %v, want COMPLETED", got)
	}
	checkContent(t, dest, origin)
	// Only the bytes in flight are fetched again. (The origin's count is less precise, because it
	// includes the buffers of closed connections.)
	if received := got.GetProgress().GetBytesOnWire(); received > size+64<<20 {
		t.Errorf("received %d bytes of a file of %d", received, size)
	}
}
