//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"godwit/internal/costtest"
	"godwit/internal/invariants/invariantstest"
	pb "godwit/protos/godwit/v1"
)

// listOfSmallFiles returns an input file with the URLs of files on a server.
func listOfSmallFiles(t *testing.T, server string, files int) string {
	t.Helper()
	var list strings.Builder
	for i := range files {
		fmt.Fprintf(&list, "%s/small-%04d.bin\n", server, i)
	}
	path := filepath.Join(t.TempDir(), "list")
	if err := os.WriteFile(path, []byte(list.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestSmallFileOfListTakesOneRequestAndThreeWrites: the record is written when the transfer is created,
// before its result is published, and when it has ended.
func TestSmallFileOfListTakesOneRequestAndThreeWrites(t *testing.T) {
	const files = 20
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = io.WriteString(w, siteContent)
	}))
	defer server.Close()
	out := newCopyWorld(t).exits(t, 0, "get", "-q", "-o", "json", "-i", listOfSmallFiles(t, server.URL, files), t.TempDir()+"/")
	var list pb.ListTransfersResponse
	if err := protojson.Unmarshal([]byte(out), &list); err != nil {
		t.Fatalf("decoding the output of get -o json: %v: %s", err, out)
	}
	if len(list.GetTransfers()) != files || requests.Load() != files {
		t.Errorf("%d transfers and %d requests, want %d of each", len(list.GetTransfers()), requests.Load(), files)
	}
	for _, transfer := range list.GetTransfers() {
		if _, writes, _ := strings.Cut(transfer.GetEtag(), "-"); writes != "3" {
			t.Errorf("the record of %s was written %s times, want 3", transfer.GetId(), writes)
		}
	}
}

// TestCostOfCreatingList bounds the allocations for a line of a list, from parsing it to its record. The
// transfers do not start, because reports of progress depend on time; package actors bounds the rest.
func TestCostOfCreatingList(t *testing.T) {
	invariantstest.TurnOff(t)
	const files = 200
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	create := func(files int) costtest.Allocations {
		w := newCopyWorld(t)
		args := []string{"get", "-q", "--no-start", "-i", listOfSmallFiles(t, server.URL, files), t.TempDir() + "/"}
		before := costtest.Allocated()
		w.exits(t, 0, args...)
		return costtest.Allocated().Since(before)
	}
	create(1) // a process initializes much on first use
	fixed := create(1)
	create(1+files).Since(fixed).Check(t, files, costtest.Allocations{Count: 275, Bytes: 44 << 10})
}
