//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// reportServer gives every file the same name and date. The content is the parameter doc.
func reportServer(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Disposition", "attachment; filename=report.csv")
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(r.FormValue("doc")))
	}))
	t.Cleanup(server.Close)
	return server.URL + "/export?doc="
}

func TestSecondURLWithTheSameName(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	url := reportServer(t)
	for name, c := range map[string]struct {
		flags            string
		listed           bool
		code             int
		content          string
		asksForAttention bool
	}{
		"overwrite":           {flags: "--if-exists overwrite", content: "new"},
		"overwrite in a list": {flags: "--if-exists overwrite", listed: true, content: "new"},
		"if newer":            {flags: "--if-newer", content: "new", asksForAttention: true},
		"if newer, overwrite": {flags: "--if-newer --if-exists overwrite", content: "new", asksForAttention: true},

		"default":            {code: 5, content: "old"},
		"skip":               {flags: "--if-exists skip", code: 5, content: "old"},
		"skip in a list":     {flags: "--if-exists skip", listed: true, code: 5, content: "old"},
		"if newer in a list": {flags: "--if-newer", listed: true, code: 5, content: "old"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(t.TempDir())
			download := func(doc string, code int) string {
				source := []string{"get", "-q", url + doc}
				if c.listed {
					if err := os.WriteFile("list", []byte(url+doc), 0o600); err != nil {
						t.Fatal(err)
					}
					source = []string{"get", "-q", "-i", "list"}
				}
				return w.exits(t, code, append(source, strings.Fields(c.flags)...)...)
			}
			download("old", 0)
			if out := download("new", c.code); (c.code == 0 && out != "") || (c.code != 0 && !strings.Contains(out, "--if-exists overwrite (without --if-newer) [name.collision]")) {
				t.Errorf("the second command prints %q", out)
			}
			if got, _ := os.ReadFile("report.csv"); string(got) != c.content {
				t.Errorf("the file has %q, want %q", got, c.content)
			}
			if got := len(downloadsWithWarnings(t, w)); (got == 1) != c.asksForAttention {
				t.Errorf("%d downloads need attention", got)
			}
		})
	}
}

// downloadsWithWarnings returns the ids of the completed transfers that need attention.
func downloadsWithWarnings(t *testing.T, w *copyWorld) (ids []string) {
	for line := range strings.Lines(w.godwit(t, 0, "transfer", "ls", "--needs-attention", "--status", "completed")) {
		if strings.Contains(line, "completed") {
			ids = append(ids, strings.Fields(line)[0])
		}
	}
	return ids
}

func TestReplacingTheFileOfAnotherURLAsksOnce(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	url := reportServer(t)
	w.exits(t, 0, "get", url+"mon", "--if-newer")
	if out := w.exits(t, 0, "get", url+"tue", "--if-newer"); !strings.Contains(out, "overwrote a file of the same name from another URL") {
		t.Errorf("the command does not warn:\n%s", out)
	}
	w.exits(t, 0, "get", url+"wed", "--if-newer")
	ids := downloadsWithWarnings(t, w)
	if len(ids) != 1 {
		t.Fatalf("the transfers %q need attention, want the last", ids)
	}
	w.godwit(t, 0, "transfer", "ack", ids[0])
	for _, day := range []string{"thu", "thu", "fri"} {
		w.exits(t, 0, "get", url+day, "--if-newer")
		if got, _ := os.ReadFile("report.csv"); string(got) != day || len(downloadsWithWarnings(t, w)) > 0 {
			t.Errorf("on %s, the file has %q, and %q need attention", day, got, downloadsWithWarnings(t, w))
		}
	}
}
