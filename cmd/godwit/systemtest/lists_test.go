//go:build integration || race

package systemtest

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"godwit/internal/cloudtest"
)

// TestScriptLists runs the scripts about lists and checksums. $SITE and $OTHER are two web servers, see
// [listSite]. $MD5, $SHA256 and $SHA384 are digests of the content of their files, $WRONG is another
// SHA-256. These variables are also expanded in the files of a script.
func TestScriptLists(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir: "testdata/lists", RequireExplicitExec: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exit": exitStatus, "serve": serveInBackground, "until": untilPrinted},
		Setup: func(env *testscript.Env) error {
			env.Vars = cloudtest.Environ(env.Vars)
			env.Values[serversKey{}] = map[string]*background{}
			for _, name := range []string{"SITE", "OTHER"} {
				server := httptest.NewServer(listSite(env.WorkDir))
				env.Defer(server.Close)
				env.Setenv(name, server.URL)
			}
			for name, value := range map[string]string{
				"HOME": env.WorkDir, "XDG_DATA_HOME": "",
				"MD5": fmt.Sprintf("%x", md5.Sum([]byte(siteContent))), "SHA256": fmt.Sprintf("%x", sha256.Sum256([]byte(siteContent))),
				"SHA384": fmt.Sprintf("%x", sha512.Sum384([]byte(siteContent))), "WRONG": strings.Repeat("0", 64),
			} {
				env.Setenv(name, value)
			}
			return expandFiles(env)
		},
	})
}

const siteContent = "content\n"

// listSite serves the files of a folder, and siteContent under all other paths. At /echo/ it responds
// with the body and some headers of the request.
func listSite(dir string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := os.ReadFile(filepath.Join(dir, filepath.Base(r.URL.Path)))
		if strings.HasPrefix(r.URL.Path, "/echo/") {
			sent, _ := io.ReadAll(r.Body)
			body = fmt.Appendf(nil, "body=%s authorization=%s x-list=%s\n", sent, r.Header.Get("Authorization"), r.Header.Get("X-List"))
		} else if err != nil || filepath.Ext(r.URL.Path) == ".iso" {
			body = []byte(siteContent)
		}
		w.Header().Set("ETag", `"1"`)
		_, _ = w.Write(body)
	}
}

func expandFiles(env *testscript.Env) error {
	entries, err := os.ReadDir(env.WorkDir)
	for _, entry := range entries {
		name := filepath.Join(env.WorkDir, entry.Name())
		if err == nil && !entry.IsDir() {
			var text []byte
			if text, err = os.ReadFile(name); err == nil {
				err = os.WriteFile(name, []byte(os.Expand(string(text), env.Getenv)), 0o600)
			}
		}
	}
	return err
}
