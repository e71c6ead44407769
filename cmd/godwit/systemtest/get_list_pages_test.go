//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

func TestListIsReadToItsEnd(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if login := r.Header.Get("Authorization") + r.Header.Get("Private-Token"); login != "" {
			t.Errorf("another server got %q", login)
		}
		if r.URL.Path == "/gone" {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintf(w, `["http://%s/c"]`, r.Host)
	}))
	defer other.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch last := r.URL.Query().Get("last"); {
		case last != "" && r.Header.Get("Authorization") == "":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/list":
			w.Header().Set("Link", `<second?last=`+last+`>; rel="next"`)
			fmt.Fprintf(w, `["http://%s/a"]`, r.Host)
		case r.URL.Path == "/second":
			fmt.Fprintf(w, `{"files": ["http://%s/b"], "next": %q}`, r.Host, other.URL+"/"+last)
		default:
			_, _ = io.WriteString(w, "content")
		}
	}))
	defer server.Close()
	withLogin := strings.Replace(server.URL, "://", "://bob:tiger@", 1)
	for _, c := range []struct {
		args        []string
		exit, files int
	}{
		{args: []string{server.URL + "/list?last=third", "-u", "bob:tiger", "-H", "Private-Token: sesame"}, files: 3},
		{args: []string{withLogin + "/list?last=third"}, files: 3},
		{args: []string{withLogin + "/list?last=gone"}, exit: 1},
	} {
		dir := speedtest.MemoryDir(t)
		out := getInto(t, c.exit, dir, append([]string{filepath.Join(dir, "out") + "/", "-i"}, c.args...)...)
		if names, _ := filepath.Glob(filepath.Join(dir, "out", "*")); len(names) != c.files {
			t.Errorf("%v saved %v, want %d files:\n%s", c.args, names, c.files, out)
		}
	}
}
