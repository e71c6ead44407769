//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"godwit/internal/faulttest"
	"godwit/storage/backend/hf/hftest"
)

// TestFolders runs the scripts for hf:// URLs, get -r and wildcards. $SITE serves the working folder.
func TestFolders(t *testing.T) {
	t.Parallel()
	type hubKey struct{}
	testscript.Run(t, testscript.Params{
		Dir: "testdata/folders", RequireExplicitExec: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exit": exitStatus,
			"hub": func(ts *testscript.TestScript, _ bool, args []string) {
				setHub(t, ts.Value(hubKey{}).(*hftest.Hub), args[0])
			},
		},
		Setup: func(env *testscript.Env) error {
			hub := hftest.New(t)
			site := httptest.NewServer(http.FileServer(http.Dir(env.WorkDir)))
			hub.Commit(map[string][]byte{"config.json": []byte("first\n"), "sub/weights.bin": bytes.Repeat([]byte("w"), 300_000)})
			env.Defer(site.Close)
			env.Values[hubKey{}] = hub
			env.Setenv("HF_ENDPOINT", hub.URL)
			env.Setenv("SITE", site.URL)
			return setUp(env, 1)
		},
	})
}

func setHub(t *testing.T, hub *hftest.Hub, mode string) {
	faults := hftest.Faults{Gated: mode == "gated", Damaged: mode == "damaged"}
	if mode == "moving" { // the branch moves while a folder is listed
		faults.Before = func(_ http.ResponseWriter, r *http.Request) bool {
			if strings.Contains(r.URL.Path, "/tree/") {
				faulttest.Hit(t)
				hub.Commit(map[string][]byte{"config.json": []byte("later\n")})
			}
			return false
		}
	}
	hub.Set(faults)
}
