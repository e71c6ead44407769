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

func TestOneNodeForAllOnADataDir(t *testing.T) {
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
	for _, file := range []string{lockFile, socketFile, secret.KeyFile} {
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
	_, err := nodetest.Attached(second).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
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
	<-second.Closed()
	origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
	if got := nodetest.FollowToEnd(t, mustAttach(t, dir)); got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the first process has closed the transfer ended as %v, want COMPLETED", got)
	}
	nodetest.CheckContent(t, dest, origin)
}

// An entry for each completed transfer would take over 100 MiB at the end of a list of a million files.
func TestCompletedTransferHasNoCommand(t *testing.T) {
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 100})
	a := mustAttach(t, t.TempDir())
	dest := filepath.Join(t.TempDir(), "f")
	_, err := nodetest.Attached(a).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
		Transfer: &pb.Transfer{Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + dest}},
		Start:    new(false),
	})
	if err != nil {
		t.Fatal(err)
	}
	if command, _ := a.callers.SlotsOf("t1", ""); command == "" {
		t.Fatal("the idle transfer has no command")
	}
	if _, err := nodetest.Attached(a).StartTransfer(t.Context(), &pb.StartTransferRequest{Id: "t1"}); err != nil {
		t.Fatal(err)
	}
	if got := nodetest.FollowToEnd(t, a); got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("the transfer ended as %v, want COMPLETED", got)
	}
	if command, _ := a.callers.SlotsOf("t1", ""); command != "" {
		t.Errorf("the completed transfer still has the command %s", command)
	}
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
			// The serving process may just have left, in which case Closed must report it.
			if err != nil {
				<-a.Closed()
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
	t.Cleanup(func() { _ = os.Remove(filepath.Dir(socket)) })
	_ = first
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
	lock, err := tryLock(filepath.Join(dir, lockFile))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lock.Close() }()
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
