package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLongListReportsItsExceptions has enough files for brief states, which must hide nothing.
func TestLongListReportsItsExceptions(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/small-0003.bin":
			w.WriteHeader(http.StatusNotFound)
		case "/small-0004.bin":
			w.Header().Set("Content-Disposition", "attachment; filename=offered.bin")
		}
		_, _ = io.WriteString(w, "0123456789")
	}))
	defer server.Close()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "small-0005.bin"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	w := newCopyWorld(t)
	args := []string{"get", "--if-exists", "skip", "-i", listOfSmallFiles(t, server.URL, 24), folder + "/"}
	for _, summary := range []string{"22 downloaded (220 B), 1 kept", "0 downloaded, 23 kept"} {
		out := w.exits(t, 7, args...)
		for _, want := range []string{"23/24 files, 1 failed, 220 B: " + summary, "small-0003.bin", "small-0004.bin is offered.bin"} {
			if !strings.Contains(out, want) {
				t.Errorf("the output lacks %q:\n%s", want, out)
			}
		}
	}
}
