//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
)

// exits runs a command and returns its output. It fails the test unless the exit code is code.
func (w *copyWorld) exits(t *testing.T, code int, args ...string) string {
	t.Helper()
	var out lockedBuffer
	if got := run(t.Context(), slices.Concat(args[:1], []string{"--data-dir", w.data}, args[1:]), strings.NewReader(""), &out, &out); got != code {
		t.Errorf("%s: exit code %d, want %d\n%s", args, got, code, out.String())
	}
	return out.String()
}

func TestSyncOfLargeFileWithoutConditionalWrites(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Header.Get("If-None-Match") != "" {
			return s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
		}
		return s3test.Fault{}
	})
	from := t.TempDir()
	content := make([]byte, plan.LargeFile+1)
	if err := os.WriteFile(filepath.Join(from, "large"), content, 0o600); err != nil {
		t.Fatal(err)
	}
	w.exits(t, 0, "sync", from, "s3://bucket/a/", "--if-exists", "skip")
	w.exits(t, 0, "sync", from, "s3://bucket/b/")
	if objects := w.s3.Objects(); !bytes.Equal(objects["bucket/a/large"], content) || !bytes.Equal(objects["bucket/b/large"], content) {
		t.Errorf("the bucket has %d objects, or other content", len(objects))
	}
}

func TestStoredChecksumVerifiesDownload(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for _, size := range []int{5, plan.LargeFile + 1} {
		w := newCopyWorld(t)
		content := make([]byte, size)
		placetest.PutObject(t, w.s3, "bucket/f", content)
		for _, c := range []struct {
			sum       [sha256.Size]byte
			get, sync int
		}{{sha256.Sum256(nil), 9, 7}, {sha256.Sum256(content), 0, 0}} {
			header := http.Header{"X-Amz-Checksum-Sha256": {base64.StdEncoding.EncodeToString(c.sum[:])}}
			w.s3.SetFaults(func(s3test.Call) s3test.Fault { return s3test.Fault{Header: header} })
			single := filepath.Join(t.TempDir(), "f")
			folder := t.TempDir()
			w.exits(t, c.get, "get", "s3://bucket/f", single)
			w.exits(t, c.sync, "sync", "s3://bucket/", folder)
			for _, path := range []string{single, filepath.Join(folder, "f")} {
				if _, err := os.Stat(path); (err == nil) != (c.get == 0) {
					t.Errorf("%d bytes, exit code %d: %s: %v", size, c.get, path, err)
				}
			}
		}
	}
}

// The first page never comes, so only the timeout ends its request within the time of a test.
func TestFirstByteTimeoutAppliesToBucketListings(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	placetest.PutObject(t, w.s3, "bucket/a/f", []byte("x"))
	var stalls atomic.Bool
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "ListObjectsV2" && stalls.Swap(false) {
			return s3test.Fault{Wait: make(chan struct{})}
		}
		return s3test.Fault{}
	})
	folder := t.TempDir()
	for _, args := range [][]string{
		{"ls", "s3://bucket/a/"},
		{"sync", "s3://bucket/a/", folder},
		{"sync", folder, "s3://bucket/b/"},
	} {
		stalls.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		var out lockedBuffer
		code := run(ctx, append(args, "--data-dir", w.data, "--first-byte-timeout", "300ms"), strings.NewReader(""), &out, &out)
		cancel()
		if code != 0 || strings.Contains(out.String(), "no effect") {
			t.Errorf("%s: exit code %d\n%s", args, code, out.String())
		}
	}
}

func TestArchivedObjectHasTheExitCodeOfARefusal(t *testing.T) {
	w := newCopyWorld(t)
	placetest.PutObject(t, w.s3, "bucket/f", []byte("x"))
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "GetObject" {
			return s3test.Fault{Status: http.StatusForbidden, Code: "InvalidObjectState"}
		}
		return s3test.Fault{}
	})
	if out := w.exits(t, 3, "get", "s3://bucket/f", filepath.Join(t.TempDir(), "f")); !strings.Contains(out, "store.archived") {
		t.Errorf("no cause is given:\n%s", out)
	}
}
