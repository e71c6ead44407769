//go:build integration

package deploy_test

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// drill returns the command that runs drill.sh against the cluster.
func (l local) drill(t *testing.T, source, kill string, env ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "bash", "-c", `. "$1"; shift; exec ./drill.sh "$@"`, "drill",
		filepath.Join(l.home, "env"), source, filepath.Join(l.home, "files"), kill)
	cmd.Env = append(l.environ(), env...)
	return cmd
}

func TestDrill(t *testing.T) {
	l := newLocal(t, buildForLocal(t))
	noRanges := filepath.Join(t.TempDir(), "no-ranges")
	content := make([]byte, 8<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(noRanges); err == nil {
			r.Header.Del("Range")
		}
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(content))
	}))
	defer origin.Close()
	source := origin.URL + "/file.bin"
	l.run(t, "up")
	l.call(t, fmt.Sprintf("get %s file://%s/files/mine --id mine -q", source, l.home))

	wantOnlyMine := func(t *testing.T) {
		t.Helper()
		if lists := l.call(t, "transfer ls") + l.call(t, "completion ls"); strings.Contains(lists, "drill-") || !strings.Contains(lists, "\nmine ") {
			t.Errorf("want only the transfer mine, got:\n%s", lists)
		}
		if files, _ := filepath.Glob(filepath.Join(l.home, "files", "[^.]*")); len(files) != 1 || filepath.Base(files[0]) != "mine" {
			t.Errorf("want only the file mine, got %q", files)
		}
	}

	const kill = "./local.sh kill {}"
	for _, c := range []struct {
		name, answer, kill string
		env                []string
		code, alive        int
		want               string
	}{
		{"no answer", "", kill, nil, 1, 3, "no node was killed"},
		{"node survives", "y\n", "true {}", []string{"DRILL_TIMEOUT=15"}, 1, 3, "did not die"},
		{"copies resume", "y\n", kill, nil, 0, 2, "All files are identical"},
		{"copies start over", "y\n", "touch '" + noRanges + "'; " + kill, nil, 1, 1, "was not resumed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			defer os.Remove(noRanges)
			cmd := l.drill(t, source, c.kill, c.env...)
			cmd.Stdin = strings.NewReader(c.answer)
			out, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != c.code || !bytes.Contains(out, []byte(c.want)) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, c.code, c.want, out)
			}
			if nodes := l.run(t, "status"); strings.Count(nodes, " is running") != c.alive {
				t.Errorf("want %d running nodes:\n%s", c.alive, nodes)
			}
			wantOnlyMine(t)
		})
	}

	t.Run("interrupted", func(t *testing.T) {
		cmd := l.drill(t, source, kill)
		cmd.StdinPipe() // keeps the question unanswered
		out, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.Contains(lines.Text(), "runs a copy") {
				cmd.Process.Signal(os.Interrupt)
			}
		}
		err := cmd.Wait()
		if cmd.ProcessState.ExitCode() != 130 {
			t.Errorf("drill.sh: %v, want exit code 130", err)
		}
		wantOnlyMine(t)
	})
}
