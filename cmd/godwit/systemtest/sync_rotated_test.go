//go:build integration

package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// The log is truncated between the listing and the copy.
func TestSyncOfRotatedLog(t *testing.T) {
	const rotated = "first line\n"
	for name, size := range map[string]int{"small": 1000, "large": 1 << 30} {
		t.Run(name, func(t *testing.T) {
			var listedSize atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/logs/" {
					http.ServeContent(w, r, "", time.Unix(0x65930000, 0), strings.NewReader(rotated))
					return
				}
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `[{"name": "a.log", "type": "file", "mtime": "Mon, 01 Jan 2024 00:00:00 GMT", "size": %d}]`, listedSize.Load())
			}))
			defer server.Close()
			dir := t.TempDir()
			args := []string{"sync", server.URL + "/logs/", dir, "--ignore-size", "--retries", "0", "--data-dir", t.TempDir()}
			syncListing := func(size int) (code int, content, messages string) {
				listedSize.Store(int64(size))
				var out lockedBuffer
				code = run(t.Context(), args, nil, &out, &out)
				stored, _ := os.ReadFile(filepath.Join(dir, "a.log"))
				return code, string(stored), out.String()
			}
			if code, content, messages := syncListing(size); code == 0 || content != "" || !strings.Contains(messages, "[source.changed]") {
				t.Errorf("first run: exit code %d, content %q\n%s", code, content, messages)
			}
			if code, content, messages := syncListing(len(rotated)); code != 0 || content != rotated {
				t.Errorf("next run: exit code %d, content %q\n%s", code, content, messages)
			}
		})
	}
}
