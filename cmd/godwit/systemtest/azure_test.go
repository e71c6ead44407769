//go:build integration || race

package systemtest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/backendtest"
)

func TestAzureFoldersGoWithTheirFiles(t *testing.T) {
	w := newCopyWorld(t)
	fake := azuretest.Start(t, "box")
	fake.Hierarchical = true
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", azuretest.ConnectionString(fake.Endpoint))
	expect := func(want ...string) {
		t.Helper()
		if got := fake.Names(); !slices.Equal(got, want) {
			t.Fatalf("the account has %q, want %q", got, want)
		}
	}
	local := t.TempDir()
	backendtest.Folder(local).Put(t, "new/f", []byte("new"), time.Unix(1e9, 0))
	backendtest.Folder(local).Put(t, "old/deep/f", nil, time.Unix(1e9, 0))
	w.succeeds(t, "sync", local, "az://box/a")
	if err := os.RemoveAll(filepath.Join(local, "old")); err != nil {
		t.Fatal(err)
	}
	w.succeeds(t, "sync", "--delete", local, "az://box/a")
	expect("box/a", "box/a/new", "box/a/new/f")
	w.succeeds(t, "mv", "-r", "az://box/a", "az://box/b")
	expect("box/b", "box/b/new", "box/b/new/f")
	w.succeeds(t, "rm", "-r", "--yes", "az://box/b")
	expect()
	if out := w.exits(t, 4, "rm", "az://other/f"); !strings.Contains(out, "container does not exist") {
		t.Errorf("a missing container: %s", out)
	}
}

// The ids of another tool's blocks are too short to tell their parts, so the record has to.
func TestAzureResumesBesideOtherBlocks(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	var fake azuretest.Fake
	fake.CreateContainers("box")
	leftover := httptest.NewRequest(http.MethodPut, "/box/f?comp=block&blockid=AAAAAAAA&sp=w&sig=x", strings.NewReader("x"))
	fake.ServeHTTP(httptest.NewRecorder(), leftover)
	var blocks atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.URL.Query().Get("blockid")) == len("AAAAAAAA") && blocks.Add(1) == 2 {
			io.Copy(io.Discard, r.Body)
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		fake.ServeHTTP(w, r)
	}))
	defer server.Close()
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", azuretest.ConnectionString(server.URL+"/"+azuretest.Account))
	local := t.TempDir()
	want := noise(1, 6<<20)
	backendtest.Folder(local).Put(t, "f", want, time.Unix(1e9, 0))
	w.succeeds(t, "put", filepath.Join(local, "f"), "az://box/f")
	if got, _ := fake.Get("box/f"); !bytes.Equal(got.Data, want) {
		t.Errorf("the blob has %d other bytes", len(got.Data))
	}
}
