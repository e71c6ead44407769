//go:build integration || race

package systemtest

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
)

// TestInterruptedListIsRecordedWhole has more lines than a command creates before the first transfers end.
func TestInterruptedListIsRecordedWhole(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const files = 1300
	ctx, interrupt := context.WithCancelCause(t.Context())
	defer interrupt(nil)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		interrupt(cli.ErrInterrupted)
		<-r.Context().Done()
	}))
	defer server.Close()
	data := "--data-dir=" + t.TempDir()
	get := []string{"get", "-q", data, "-i", listOfSmallFiles(t, server.URL, files), t.TempDir() + "/"}
	if exit := run(ctx, get, http.NoBody, io.Discard, t.Output()); exit != 130 {
		t.Fatalf("the exit code is %d, want 130", exit)
	}
	var listed strings.Builder
	run(t.Context(), []string{"transfer", "ls", data}, http.NoBody, &listed, t.Output())
	if paused := strings.Count(listed.String(), "paused (interrupted)"); paused != files {
		t.Errorf("%d transfers are paused, want %d:\n%.500s", paused, files, listed.String())
	}
}
