//go:build integration || race

package node

import (
	"context"
	"encoding/pem"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"godwit/node/api/rpctest"
	"godwit/node/internal/attach"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/aws"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// testCommand is a command with settings of its own.
type testCommand struct {
	*Attachment
	t *testing.T
}

// startCommand attaches a command whose S3 key and password are its name.
func startCommand(t *testing.T, dir, name string, settings attach.Settings) testCommand {
	t.Helper()
	settings.AWS.Identity = name
	a, err := attachWith(t.Context(), EmbedConfig{DataDir: dir, Logger: nodetest.Logger(t)}, settings, attach.Secrets{
		Credentials: func(context.Context, aws.Server) (aws.Credentials, error) {
			return aws.Credentials{ID: name, Secret: "secret"}, nil
		},
		Login: func(string) (string, string, bool) { return name, name, true },
	})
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

func settingsFor(s *nodetest.KeyedStore) attach.Settings {
	return attach.Settings{AWS: aws.Settings{Endpoint: s.Endpoint}}
}

func TestCommandsUseTheirOwnServerAndKeys(t *testing.T) {
	dir := t.TempDir()
	one := nodetest.NewKeyedStore(t, nil)
	two := nodetest.NewKeyedStore(t, nil)
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	host := startCommand(t, dir, "host", settingsFor(one))
	guest := startCommand(t, dir, "guest", settingsFor(two))
	wantCompleted(t, host.get("a", origin.URL("/f"), "s3://bucket/key"))
	if err := guest.create("a", origin.URL("/f"), "s3://bucket/key"); err == nil {
		t.Error("a transfer to another server counts as the same")
	}
	wantCompleted(t, guest.get("b", origin.URL("/f"), "s3://bucket/key"))
	copied := filepath.Join(t.TempDir(), "f")
	wantCompleted(t, guest.get("c", "s3://bucket/key", "file://"+copied))
	nodetest.CheckContent(t, copied, origin)
	one.WantKeys(t, "host")
	two.WantKeys(t, "guest")
}

// If a command with keys for a different server takes over the node, the transfer is not resumed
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
	first := startCommand(t, dir, "old", settingsFor(store))
	if got := first.get("a", origin.URL("/f"), "s3://bucket/key"); got.GetStatus() != pb.Transfer_FAILED {
		t.Fatalf("with a key that the store denies the transfer is %v, want FAILED", got)
	}
	first.end()

	stranger := startCommand(t, dir, "stranger", settingsFor(nodetest.NewKeyedStore(t, nil)))
	retry := &pb.RetryTransferRequest{Id: "a"}
	if _, err := nodetest.Attached(stranger.Attachment).RetryTransfer(t.Context(), retry); err == nil || !strings.Contains(err.Error(), "different server") {
		t.Errorf("retry with the settings for another server: %v", err)
	}
	again := startCommand(t, dir, "new", settingsFor(store))
	if _, err := nodetest.Attached(again.Attachment).RetryTransfer(t.Context(), retry); err != nil {
		t.Fatal(err)
	}
	wantCompleted(t, again.await("a"))
	store.WantKeys(t, "old new")
}

func TestCommandsUseTheirOwnUmaskLoginAndCAs(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("SSL_CERT_FILE and the umask are read on Linux")
	}
	private := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, _, _ := r.BasicAuth()
		_, _ = w.Write([]byte(name))
	}))
	defer private.Close()
	front := httptest.NewServer(http.RedirectHandler(private.URL, http.StatusFound))
	defer front.Close()
	dir := t.TempDir()
	out := t.TempDir()
	trust := attach.Trust{File: filepath.Join(out, "ca.pem"), Folders: []string{t.TempDir()}}
	if err := os.WriteFile(trust.File, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: private.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, umask := range map[string]fs.FileMode{"strict": 0o077, "generous": 0o002} {
		path := filepath.Join(out, name, "f")
		wantCompleted(t, startCommand(t, dir, name, attach.Settings{Trust: trust, Umask: umask}).get(name, front.URL, "file://"+path))
		if got, err := os.ReadFile(path); string(got) != name {
			t.Errorf("%s has logged in as %q, %v", name, got, err)
		}
		for path, want := range map[string]fs.FileMode{path: 0o664 &^ umask, filepath.Dir(path): 0o775 &^ umask} {
			if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
				t.Errorf("%s: %v, %v, want %v", path, info.Mode(), err, want)
			}
		}
	}
	wary := startCommand(t, dir, "wary", attach.Settings{Trust: attach.Trust{File: os.DevNull, Folders: trust.Folders}})
	if got := wary.get("wary", front.URL, "file://"+filepath.Join(out, "wary")); got.GetError() == nil {
		t.Errorf("the CA of another command was trusted: %v", got)
	}
}
