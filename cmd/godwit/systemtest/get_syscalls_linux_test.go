//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
)

// TestSystemCallsOfSmallDownload bounds the calls that name a downloaded file, its partial file or its claim.
// Those for sockets, the folder and the state depend on timing.
func TestSystemCallsOfSmallDownload(t *testing.T) {
	const files, most = 20, 11
	strace := speedtest.Program(t, "strace")
	t.Parallel()
	folder := speedtest.MemoryDir(t)
	var stat unix.Statfs_t
	if err := unix.Statfs(folder, &stat); err != nil || stat.Type != unix.TMPFS_MAGIC {
		t.Skip("without tmpfs, the number of flushes depends on timing")
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "small.bin", time.Unix(1e9, 0), strings.NewReader(strings.Repeat("x", 64<<10)))
	}))
	defer server.Close()
	log := filepath.Join(t.TempDir(), "log")
	list := listOfSmallFiles(t, server.URL, files)
	cmd := exec.CommandContext(t.Context(), strace, "-f", "-y", "-s", "0", "-e", "trace=%file,%desc", "-o", log,
		"godwit", "get", "-q", "--data-dir", t.TempDir(), "-i", list, folder+"/")
	cmd.Env = cloudtest.Environ(os.Environ(), "HOME="+t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("get under strace: %v\n%s", err, out)
	}
	trace, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	calls := regexp.MustCompile(`(?m)^\d+ +(\w+)\(.*small-\d+\.bin`).FindAllStringSubmatch(string(trace), -1)
	counts := map[string]int{}
	for _, call := range calls {
		counts[call[1]]++
	}
	t.Logf("system calls for %d files: %v", files, counts)
	if counts["pwrite64"] != files || len(calls) > most*files {
		t.Errorf("%d system calls, want at most %d for each file, with one write", len(calls), most)
	}
}
