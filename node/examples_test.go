package node

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/subprocess"
	"godwit/storage/backend/webtest"
)

// TestPythonExample runs the program of docs/python.md.
func TestPythonExample(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		webtest.Missing(t, err)
	}
	b := startBad(t, nil)
	b.origin.Handle("/missing", http.NotFoundHandler())
	run := func(folder string, urls ...string) (output string, exitCode int) {
		args := append([]string{"../docs/examples/download.py", "http://" + b.Addr(), folder}, urls...)
		cmd := exec.CommandContext(t.Context(), python, args...)
		cmd.Env = append(os.Environ(), "no_proxy=*", "TOKEN=")
		out, err := cmd.CombinedOutput()
		if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
			t.Fatal(err)
		}
		return string(out), cmd.ProcessState.ExitCode()
	}

	out, code := run(b.root, b.origin.URL("/a.bin")+"#"+b.origin.SHA256())
	if info, err := os.Stat(filepath.Join(b.root, "a.bin")); code != 0 || err != nil || info.Size() != 1<<20 {
		t.Errorf("a download: exit code %d, %v\n%s", code, err, out)
	}
	out, code = run(b.root, b.origin.URL("/missing"), b.origin.URL("/b.bin")+"#"+strings.Repeat("0", 64), b.origin.URL("/c.bin"))
	for _, want := range []string{"/missing http.status", "/b.bin checksum.mismatch", "COMPLETED file://" + b.root + "/c.bin"} {
		if code != 1 || !strings.Contains(out, want) {
			t.Errorf("failed downloads: exit code %d, want 1 and %q\n%s", code, want, out)
		}
	}
	if out, code = run(t.TempDir(), b.origin.URL("/a.bin")); code != 1 || !strings.Contains(out, "CreateTransfer: path.denied: ") {
		t.Errorf("a refused call: exit code %d\n%s", code, out)
	}
}

// TestNightlyExample runs the script of docs/nightly.md after a sync.
func TestNightlyExample(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("commands run only on Linux")
	}
	if _, err := os.Stat("/usr/bin/jq"); err != nil {
		webtest.Missing(t, err)
	}
	script, err := filepath.Abs("../docs/examples/after-sync.sh")
	if err != nil {
		t.Fatal(err)
	}
	b := startBad(t, func(c *config.Config) {
		c.Commands = map[string]subprocess.Config{"after-sync": {Argv: []string{"/bin/sh", script}}}
	})
	if err := os.CopyFS(filepath.Join(b.root, "source"), os.DirFS(filepath.Dir(script))); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(filepath.Join(b.root, "source"))
	if err != nil {
		t.Fatal(err)
	}
	b.want("", "SyncService/CreateSync", fmt.Sprintf(`{"run": true, "sync": {"name": "nightly", "exec": "after-sync",
		"template": {"source": {"url": "file://%[1]s/source"}, "destination": {"url": "file://%[1]s/mirror"}}}}`, b.root))
	b.until("TaskService/ListTasks", "{}", func(a answer) bool {
		return strings.Contains(a.body, fmt.Sprint(len(files), " files have changed"))
	})
}
