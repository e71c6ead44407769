package httpupload

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/tus/tusd/v2/pkg/filelocker"
	"github.com/tus/tusd/v2/pkg/filestore"
	"github.com/tus/tusd/v2/pkg/handler"
	"golang.org/x/exp/slog"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/outgoing"
)

// startTusd runs tusd, the reference server of tus, and returns the URL at which uploads are
// created and the folder where they are stored.
func startTusd(t *testing.T) (url, dir string) {
	t.Helper()
	dir = t.TempDir()
	locks := filelocker.New(dir)
	locks.HolderPollInterval = 50 * time.Millisecond
	locks.AcquirerPollInterval = 20 * time.Millisecond
	stores := handler.NewStoreComposer()
	filestore.New(dir).UseIn(stores)
	locks.UseIn(stores)
	h, err := handler.NewHandler(handler.Config{
		BasePath: "/files/", StoreComposer: stores, Logger: slog.New(slog.NewTextHandler(io.Discard, nil)),
		// This limits how long a request may keep running after its client has disconnected.
		GracefulRequestCompletionTimeout: time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.StripPrefix("/files/", h))
	t.Cleanup(server.Close)
	return server.URL + "/files/", dir
}

// cutConn is a connection that breaks after a given number of bytes has been written.
type cutConn struct {
	net.Conn
	left *atomic.Int64
}

func (c cutConn) Write(p []byte) (int, error) {
	if c.left.Add(-int64(len(p))) < 0 {
		_ = c.Close()
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Write(p)
}

// sendToTusd sends size bytes through connections that break after cut bytes.
func sendToTusd(t *testing.T, url string, size, cut int64, change func(*upload.Upload)) *sender {
	t.Helper()
	var dialer net.Dialer
	c := newClient(t, nil, func(c *network.Config) {
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil || cut == 0 {
				return conn, err
			}
			left := &atomic.Int64{}
			left.Store(cut)
			return cutConn{conn, left}, nil
		}
	})
	u := &sender{c: c, content: webtest.Content{Seed: 7, Generation: 1, Size: size}}
	u.d = upload.Upload{
		URL: url, Method: http.MethodPut, Size: size, PartSize: 1 << 20, ContentType: "video/x-test", Name: "näme.bin", Open: u.open,
	}
	choice, f := c.Probe(t.Context(), &u.d)
	if f != nil || choice.Protocol != outgoing.ProtocolTus {
		t.Fatalf("Probe of tusd = %+v, %+v; want the protocol %s and no failure", choice, f, outgoing.ProtocolTus)
	}
	u.d.Session.Protocol = choice.Protocol
	change(&u.d)
	return u
}

func fileSHA256(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func TestTusdTakesUploads(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	url, dir := startTusd(t)
	for name, tc := range map[string]struct {
		size, cut   int64
		connections int
	}{
		"empty":              {0, 0, 1},
		"small":              {1000, 0, 1},
		"in order":           {5<<20 + 3, 0, 1},
		"in parts":           {5<<20 + 3, 0, 4},
		"in order with cuts": {5<<20 + 3, 700_000, 1},
		"in parts with cuts": {5<<20 + 3, 700_000, 4},
	} {
		t.Run(name, func(t *testing.T) {
			u := sendToTusd(t, url, tc.size, tc.cut, func(d *upload.Upload) { d.Connections = tc.connections })
			answer, f := u.run(t, 40)
			if f != nil {
				t.Fatal(f.Err)
			}
			if got := fileSHA256(t, filepath.Join(dir, path.Base(answer.Redacted.ActualURL))); got != u.content.SHA256() {
				t.Error("it has another content")
			}
			if u.lost > 0 {
				t.Errorf("lost %d times", u.lost)
			}
			if tc.cut > 0 && len(u.failures) == 0 && tc.connections == 1 {
				t.Error("nothing was cut")
			}
			if most := tc.size + int64(len(u.failures))*u.d.PartSize; tc.connections == 1 && u.opened.Load() > most {
				t.Errorf("%d bytes were read for %d", u.opened.Load(), tc.size)
			}
		})
	}
}

func TestTusdForgets(t *testing.T) {
	speedtest.Slow(t)
	url, dir := startTusd(t)
	u := sendToTusd(t, url, 3<<20, 1<<20+200_000, func(*upload.Upload) {})
	if _, f := u.once(t.Context()); f == nil || f.Lost {
		t.Fatalf("the upload whose connection is cut fails with %+v, want a failure that is not Lost", f)
	}
	if e := u.c.Discard(t.Context(), &u.d, u.d.Session.URL); e != nil {
		t.Fatalf("Discard of the interrupted upload = %v, want nil", e)
	}
	left, err := os.ReadDir(dir)
	// tusd signals the holder of a lock with a separate file, which it may leave behind.
	left = slices.DeleteFunc(left, func(e os.DirEntry) bool { return path.Ext(e.Name()) == ".stop" })
	if err != nil || len(left) > 0 {
		t.Errorf("after Discard, ReadDir of the folder of tusd = %v, %v; want no files and no error", left, err)
	}
	if _, f := u.once(t.Context()); f == nil || !f.Lost {
		t.Errorf("resuming the discarded upload fails with %+v, want Lost", f)
	}
}
