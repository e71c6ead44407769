//go:build integration || race

package systemtest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
)

func TestLatestPutCommandWins(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	var refuses atomic.Bool
	var stored atomic.Value
	stored.Store("")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method != http.MethodPut || refuses.Load() {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		stored.Store(string(body))
	}))
	defer server.Close()
	for _, name := range []string{"a", "b", "c"} {
		if err := os.WriteFile(name, []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		command      string
		code         int
		says, stored string
	}{
		{"put a URL", 1, "400", ""},
		{"put c URL --id failed", 1, "400", ""},
		{"put c URL --id interrupted --start-at 24h --timeout 1s", 10, "", ""},
		{"put b URL", 0, "", "b"},
		{"transfer show interrupted", 0, "needed its destination", "b"},
		{"transfer retry failed", 5, "a newer file", "b"},
		{"put a URL", 0, "", "a"},
	} {
		refuses.Store(step.code == 1)
		var output bytes.Buffer
		args := strings.Fields(strings.Replace(step.command, "URL", server.URL+"/latest", 1))
		code := run(t.Context(), args, strings.NewReader(""), &output, &output)
		out := output.String()
		if code != step.code || !strings.Contains(out, step.says) || stored.Load() != step.stored {
			t.Errorf("%s: exit %d, and the server has %q; want %d, %q and the words %q: %s", step.command, code, stored.Load(), step.code, step.stored, step.says, out)
		}
	}
}
