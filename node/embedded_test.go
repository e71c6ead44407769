package node

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	"godwit/node/secret"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

func TestCommandsShareTheStateStore(t *testing.T) {
	dir := t.TempDir()
	first := mustAttach(t, dir)
	second := mustAttach(t, dir)
	_, err := nodetest.Attached(second).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
		Transfer: &pb.Transfer{
			Id: "t1", Source: &pb.Endpoint{Url: "http://127.0.0.1:1/f"},
			Destination: &pb.Endpoint{Url: "file://" + filepath.Join(t.TempDir(), "f")},
		}, Start: new(bool),
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := nodetest.Attached(first).GetTransfer(t.Context(), &pb.GetTransferRequest{Id: "t1"})
	if err != nil || got.GetStatus() != pb.Transfer_IDLE {
		t.Fatalf("GetTransfer through the first process = %v, %v; want an IDLE transfer, nil", got, err)
	}
	for _, file := range []string{lockFile, socketFile, socketFile + siblingSuffix, secret.KeyFile, "nodes/1/" + lockFile, "nodes/1/" + socketFile} {
		info, err := os.Stat(filepath.Join(dir, file))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("Stat(%s) = %v, %v; want mode 0600, nil", file, info, err)
		}
	}
	select {
	case <-second.Closed():
		t.Fatal("closed while the node runs")
	default:
	}
}

func TestTheNextTakesOver(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 48 << 20, Behavior: webtest.Behavior{Rate: 4 << 20}})
	dir := t.TempDir()
	dest := filepath.Join(t.TempDir(), "f")
	first := mustAttach(t, dir)
	second := mustAttach(t, dir)
	_, err := nodetest.Attached(first).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
		Transfer: &pb.Transfer{Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + dest}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := origin.WaitServed(t.Context(), 1<<20); err != nil {
		t.Fatal(err)
	}
	if err := first.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
	if got := nodetest.FollowToEnd(t, second); got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the first process has closed the transfer ended as %v, want COMPLETED", got)
	}
	nodetest.CheckContent(t, dest, origin)
}

func TestManyAttachAtOnce(t *testing.T) {
	dir := t.TempDir()
	var wg sync.WaitGroup
	for range 6 {
		wg.Go(func() {
			a, err := Attach(t.Context(), EmbedConfig{DataDir: dir})
			if err != nil {
				t.Error(err)
				return
			}
			resp, err := a.HTTPClient().Get(AttachedURL + "/livez")
			if err != nil {
				t.Error(err)
			} else {
				_ = resp.Body.Close()
			}
			if err := a.Close(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}

func TestSocketOfALongPath(t *testing.T) {
	t.Setenv("TMPDIR", "/tmp")
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 40))
	first := mustAttach(t, dir)
	second := mustAttach(t, dir)
	if _, err := nodetest.Attached(second).ListTransfers(t.Context(), &pb.ListTransfersRequest{}); err != nil {
		t.Fatal(err)
	}
	socket, err := socketPath(dir)
	if err != nil || len(socket) > maxSocketPath {
		t.Fatalf("socketPath of a long folder = %s, %v; want at most %d bytes, nil", socket, err, maxSocketPath)
	}
	for _, a := range []*Attachment{first, second} {
		if err := errors.Join(a.Close(t.Context()), os.Remove(filepath.Dir(a.socket))); err != nil {
			t.Error(err)
		}
	}
}

func TestForeignSocketFolderIsRefused(t *testing.T) {
	base := t.TempDir()
	open := filepath.Join(base, "open")
	if err := os.Mkdir(open, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := privateFolder(open); err != nil {
		t.Fatalf("our own: %v", err)
	}
	if err := os.Chmod(open, 0o755); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(base, "link")
	if err := os.Symlink(base, link); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{open, link} {
		if err := privateFolder(path); err == nil {
			t.Errorf("%s was accepted", path)
		}
	}
}

func TestAttachGivesUpWithItsContext(t *testing.T) {
	dir := t.TempDir()
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(http.ErrAbortHandler)
	if _, err := Attach(ctx, EmbedConfig{DataDir: dir}); !errors.Is(err, http.ErrAbortHandler) {
		t.Fatalf("Attach with a canceled context: %v, want the cause of the context", err)
	}
}

// A source that was only partly spooled, because its process was killed, is removed completely.
func TestAttachClearsTheSpool(t *testing.T) {
	dir := t.TempDir()
	spool := filepath.Join(dir, "state", "spool")
	if err := os.MkdirAll(spool, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{".01x.ab.godwit-part", ".01x.ab.godwit-journal", "01y"} {
		if err := os.WriteFile(filepath.Join(spool, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a, err := Attach(t.Context(), EmbedConfig{DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close(context.Background())
	entries, err := os.ReadDir(spool)
	if err != nil || len(entries) != 1 || entries[0].Name() != "01y" {
		t.Errorf("after Attach the spool has %v, %v; want only 01y, nil", entries, err)
	}
}
