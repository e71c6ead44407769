//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend/ftp/ftptest"
)

func TestResultOfAnotherUserDoesNotCount(t *testing.T) {
	for _, scheme := range []string{"webdav", "http"} {
		t.Run(scheme, func(t *testing.T) {
			w := newCopyWorld(t)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				name, _, _ := r.BasicAuth()
				if scheme == "http" {
					w.Header().Set("ETag", `"`+name+`"`)
				}
				http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(name))
			}))
			defer server.Close()
			file := filepath.Join(t.TempDir(), "f")
			get := func(code int, want string, flags ...string) {
				t.Helper()
				args := []string{"get", scheme + "://" + server.Listener.Addr().String() + "/f", file}
				out := w.exits(t, code, append(args, flags...)...)
				if got, _ := os.ReadFile(file); string(got) != want {
					t.Fatalf("%s: the file has %q, want %q\n%s", flags, got, want, out)
				}
			}
			get(0, "ann", "--user=ann:x")
			first, _ := os.Stat(file)
			get(0, "ann", "--user=ann:renewed")
			if now, _ := os.Stat(file); !os.SameFile(first, now) {
				t.Error("the result of the same user was downloaded again")
			}
			get(5, "ann", "--user=bob:x")
			get(0, "bob", "--user=bob:x", "--if-exists=overwrite")
			get(0, "bob", "--user=bob:x")
			get(0, "ann", "--user=ann:x", "--if-newer")
		})
	}
}

func TestAdviceForTwoLogins(t *testing.T) {
	w := newCopyWorld(t)
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "a"), []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	server := "ftp://" + ftptest.New(t, folder).Addr + "/"
	const login = ftptest.User + ":" + ftptest.Password
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"cp", server + "a", server + "a", "--source-user=ann:x", "--dest-user=" + login}, 2, "through a local folder"},
		{[]string{"sync", server, server + "d", "--source-user=ann:x", "--dest-user=" + login}, 2, "through a local folder"},
		{[]string{"cp", server + "a", server + "b", "--source-user=ann:x", "--dest-user=" + login}, 3, "value of --source-user."},
		{[]string{"cp", server + "a", server + "c", "--source-user=" + login, "--dest-user=ann:x"}, 3, "value of --dest-user."},
		{[]string{"cp", server + "a", t.TempDir(), "--user=ann:x"}, 3, "value of --user."},
		{[]string{"cp", server + "a", server + "e", "--dest-user=" + login}, 3, "pass --source-user "},
	} {
		if out := w.exits(t, c.code, c.args...); !strings.Contains(out, c.want) {
			t.Errorf("godwit %s printed %q, want %q in it", c.args, out, c.want)
		}
	}
}
