//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
)

// TestStatusNamesTheFailureOfAList: the one failure is older than most of the completed files.
func TestStatusNamesTheFailureOfAList(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/small-0003.bin" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = io.WriteString(w, siteContent)
	}))
	defer server.Close()
	w := newCopyWorld(t)
	w.exits(t, 7, "get", "-q", "-i", listOfSmallFiles(t, server.URL, 60), t.TempDir()+"/")
	out := w.exits(t, 0, "status")
	for _, want := range []string{"small-0003.bin  failed", "next: godwit transfer retry ", "more transfers: ", "All transfers: 59 completed, 1 failed"} {
		if !strings.Contains(out, want) {
			t.Errorf("the status lacks %q:\n%s", want, out)
		}
	}
	if lines := strings.Count(out, "\n"); lines != 12 {
		t.Errorf("the status has %d lines, want 12:\n%s", lines, out)
	}
}

// Measuring a speed takes up to a second, which is wasted on a transfer without any data.
func TestStatusMeasuresOnlyTransfersThatHaveBegun(t *testing.T) {
	asked := make(chan struct{}, 100)
	answer := make(chan struct{})
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked <- struct{}{}
		select {
		case <-answer:
			w.Header().Set("Content-Length", "100000000")
			_, _ = w.Write(make([]byte, 1<<20))
		case <-t.Context().Done():
		}
		<-t.Context().Done()
	}))
	t.Cleanup(origin.Close)
	w := newCopyWorld(t)
	root := t.TempDir()
	server := "--server=" + serveHere(t, root)
	w.succeeds(t, "get", "--detach", origin.URL+"/a.bin", root+"/", server)
	<-asked
	if out := w.exits(t, 0, "status", server); !strings.Contains(out, "running") || strings.Contains(out, "B/s") {
		t.Errorf("want a running transfer without a speed:\n%s", out)
	}
	close(answer)
	for !strings.Contains(w.exits(t, 0, "status", server), "B/s") {
		runtime.Gosched()
	}
}
