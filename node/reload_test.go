package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"godwit/node/config"
	"godwit/node/internal/telemetry"
)

// TestChangedFilesAreReadAgain replaces a mounted certificate as an orchestrator does, through a
// link and without a signal.
func TestChangedFilesAreReadAgain(t *testing.T) {
	mount := t.TempDir()
	link := func(to string) {
		next := filepath.Join(mount, "next")
		if err := os.Symlink(to, next); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(next, filepath.Join(mount, "current")); err != nil {
			t.Fatal(err)
		}
	}
	certificates := make([]string, 2)
	for i := range certificates {
		certificates[i] = t.TempDir()
		writeCertificate(t, certificates[i])
	}
	link(certificates[0])
	cert, key := writeCertificate(t, t.TempDir())
	n := &Node{metrics: telemetry.NewMeter(""), cfg: config.Config{
		TLSCert: filepath.Join(mount, "current", filepath.Base(cert)), TLSKey: filepath.Join(mount, "current", filepath.Base(key)),
		Logger: slog.New(slog.DiscardHandler),
	}}
	var err error
	if n.cert, err = config.LoadCertificate(n.cfg); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = n.reloadOn(ctx, nil) }()
		first := n.cert.Current()
		time.Sleep(lookAgain + time.Second)
		if n.cert.Current() != first {
			t.Error("read again without a change")
		}
		link(certificates[1])
		time.Sleep(lookAgain)
		if n.cert.Current() == first {
			t.Error("not read again after a change")
		}
		// An unusable certificate leaves the previous certificate in place.
		second := n.cert.Current()
		link(mount)
		time.Sleep(lookAgain)
		if n.cert.Current() != second {
			t.Error("the certificate is gone with its file")
		}
	})
}

// TestFailedReloadsAreRepeated checks a read error that ends without any file changing, as when too
// many files are open.
func TestFailedReloadsAreRepeated(t *testing.T) {
	cert, key := writeCertificate(t, t.TempDir())
	n := &Node{metrics: telemetry.NewMeter(""), cfg: config.Config{TLSCert: cert, TLSKey: key, Logger: slog.New(slog.DiscardHandler)}}
	var err error
	if n.cert, err = config.LoadCertificate(n.cfg); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		first := n.cert.Current()
		go func() { _ = n.reloadOn(ctx, nil) }()
		synctest.Wait()
		// The node does not detect a change of permissions as a change of the file.
		later := time.Unix(1e9, 0)
		if err := errors.Join(os.Chtimes(cert, later, later), os.Chmod(key, 0o604)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(lookAgain + time.Second)
		if n.cert.Current() != first {
			t.Fatal("a key that others can read was taken")
		}
		if err := os.Chmod(key, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(lookAgain)
		if n.cert.Current() == first {
			t.Error("not read again")
		}
	})
}
