package nodetest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/internal/cloudtest"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// Attachment is a *node.Attachment.
type Attachment interface {
	HTTPClient() *http.Client
	Closed() <-chan struct{}
	Close(context.Context) error
}

// Attach starts a node on a data folder as a command would, and stops it when the test ends.
func Attach[A Attachment, Config any](t *testing.T, attach func(context.Context, Config) (A, error), cfg Config) A {
	t.Helper()
	a, err := attach(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return a
}

// Attached returns an API client for the node that a is attached to.
func Attached(a Attachment) godwitv1connect.TransferServiceClient {
	return godwitv1connect.NewTransferServiceClient(rpctest.Client(a.HTTPClient(), "http://localhost"))
}

// FollowToEnd waits for transfer "t1" to finish, resuming it if it is paused, and returns its final state.
func FollowToEnd(t *testing.T, a Attachment) *pb.Transfer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client := Attached(a)
	stream, err := client.WatchTransfers(ctx, &pb.WatchTransfersRequest{Ids: []string{"t1"}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	var last *pb.Transfer
	resumed := false
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			t.Fatalf("it is %v: %v", last, err)
		}
		// Resume the transfer whenever it is reported as paused. The first update may not show that yet, because the
		// transfer can still appear to be owned by the node that exited.
		if last = response.GetTransfer(); last.GetStatus() == pb.Transfer_PAUSED {
			// The stream may report a stale paused status after the first resume has already finished the transfer, so
			// a repeated resume may fail.
			_, err := client.ResumeTransfer(ctx, &pb.ResumeTransferRequest{Id: "t1"})
			if err != nil && (!resumed || connect.CodeOf(err) != connect.CodeFailedPrecondition) {
				t.Fatal(err)
			}
			resumed = true
		}
	}
	return last
}

// hostDir is the environment variable that makes the test binary serve the given data folder until it is killed.
const hostDir = "GODWIT_TEST_HOST_DIR"

// Host is a node in a child process. As an [Attachment], it sends requests to that node.
type Host struct {
	Process *os.Process
	client  *http.Client
	exited  chan struct{}
}

// HTTPClient implements [Attachment].
func (h *Host) HTTPClient() *http.Client { return h.client }

// Closed implements [Attachment].
func (h *Host) Closed() <-chan struct{} { return h.exited }

// Close kills the process and waits for its end.
func (h *Host) Close(context.Context) error {
	_ = h.Process.Kill() // it may have ended
	<-h.exited
	h.client.CloseIdleConnections()
	return nil
}

// StartHost starts a child process that runs the first node on the data folder.
func StartHost(t *testing.T, dir string) *Host {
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
	line, err := bufio.NewReader(out).ReadString('\n')
	h := &Host{Process: cmd.Process, exited: make(chan struct{})}
	go func() {
		defer close(h.exited)
		_ = cmd.Wait()
	}()
	var holder struct{ Socket string }
	h.client = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", holder.Socket)
	}}}
	t.Cleanup(func() { _ = h.Close(context.Background()) })
	if line != "ready\n" {
		t.Fatalf("the other process says %q, %v", line, err)
	}
	text, _ := os.ReadFile(filepath.Join(dir, "node.lock")) // decoding reports the error
	if err := json.NewDecoder(bytes.NewReader(text)).Decode(&holder); err != nil {
		t.Fatal(err)
	}
	return h
}
