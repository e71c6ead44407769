//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// get runs the command in the current folder and returns its exit code and output.
func get(t *testing.T, args ...string) (int, string) {
	t.Helper()
	var out bytes.Buffer
	code := run(t.Context(), append([]string{"get", "--no-progress", "--retries", "0"}, args...), strings.NewReader(""), &out, &out)
	return code, out.String()
}

func TestGetTakesTheNameFromTheServer(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	for _, head := range []bool{true, false} {
		name := fmt.Sprintf("real %v.bin", head)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodHead && !head {
				http.Error(w, "", http.StatusNotImplemented)
				return
			}
			w.Header().Set("Content-Disposition", `attachment; filename="../`+name+`"`)
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader("content"))
		}))
		defer server.Close()
		code, out := get(t, server.URL+"/download.php?id=1")
		if got, err := os.ReadFile(name); code != 0 || err != nil || string(got) != "content" {
			t.Errorf("%s: exit %d, %q, %v", out, code, got, err)
		}
		if code, out := get(t, server.URL+"/download.php?id=1"); code != 0 || !strings.Contains(out, name) {
			t.Errorf("again: exit %d, %s", code, out)
		}
	}
}

func TestNameFromTheServerKeepsTheFileOfAnotherURL(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Disposition", "attachment; filename=report.csv")
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(r.FormValue("doc")))
	}))
	defer server.Close()
	for _, step := range []struct {
		args    string
		code    int
		content string
	}{
		{"doc=1&sig=a", 0, "1"},
		{"doc=2&sig=a", 5, "1"},
		{"doc=22&sig=a --if-exists skip", 5, "1"},
		{"doc=1&sig=b --if-newer", 0, "1"},
		{"doc=22&sig=a report.csv --if-exists overwrite", 0, "22"},
		{"doc=333&sig=a --if-exists overwrite", 0, "333"},
	} {
		code, out := get(t, strings.Fields(server.URL+"/download?"+step.args)...)
		got, _ := os.ReadFile("report.csv")
		if code != step.code || string(got) != step.content || strings.Contains(out, "name.collision") != (code != 0) {
			t.Errorf("%s: exit %d and the content %q, want %d and %q: %s", step.args, code, got, step.code, step.content, out)
		}
	}
}

// --if-newer replaces a file of another program unless it has the size of the source and is not older.
func TestGetIfNewerThroughLink(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	content := "first"
	target := filepath.Join(t.TempDir(), "target.bin")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(content))
	}))
	defer server.Close()
	if err := errors.Join(os.WriteFile(target, []byte(content), 0o600), os.Symlink(target, "x.bin")); err != nil {
		t.Fatal(err)
	}
	if code, out := get(t, server.URL+"/x.bin", "--if-newer"); code != 0 || !strings.Contains(out, "unchanged") {
		t.Errorf("nothing newer: exit %d: %s", code, out)
	}
	content = "second"
	code, out := get(t, server.URL+"/x.bin", "--if-newer")
	if got, err := os.ReadFile(target); code != 0 || err != nil || string(got) != content {
		t.Errorf("another version: exit %d, %q, %v: %s", code, got, err, out)
	}
}

func TestGetIfNewer(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	modified := time.Now().Add(-time.Hour)
	gets := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			gets++
		}
		http.ServeContent(w, r, "", modified, strings.NewReader("theirs"))
	}))
	defer server.Close()
	if err := os.WriteFile("x.bin", []byte("others"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out := get(t, server.URL+"/x.bin", "--if-newer"); code != 0 || gets != 0 || !strings.Contains(out, "unchanged") {
		t.Errorf("nothing newer: exit %d after %d GETs: %s", code, gets, out)
	}
	modified = time.Now().Add(time.Hour)
	code, out := get(t, server.URL+"/x.bin", "--if-newer")
	if got, err := os.ReadFile("x.bin"); code != 0 || err != nil || string(got) != "theirs" {
		t.Errorf("newer: exit %d, %q, %v: %s", code, got, err, out)
	}
}
