//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2/connecthttp"

	"godwit/internal/speedtest"
	"godwit/node/api/apigate"
	"godwit/transfer/errcode"
)

// The service refuses lookups, as a node does when only another node reaches the server. The client repeats them for 30 s.
func TestGetKeepsTheNameThatTheNodeCannotLookUp_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Disposition", `attachment; filename="real`+r.URL.Query().Get("id")+`.bin"`)
		io.WriteString(w, "content")
	}))
	t.Cleanup(origin.Close)
	for name, tc := range map[string]struct {
		urls []string
		want string
	}{
		"one URL":  {[]string{origin.URL + "/get.php?id=1"}, "real1.bin"},
		"two URLs": {[]string{origin.URL + "/get.php?id=1", origin.URL + "/other.php?id=2"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			service, _ := url.Parse(serveHere(t, root))
			forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(service) }}
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasSuffix(r.URL.Path, "/InspectSource") {
					forward.ServeHTTP(w, r)
					return
				}
				refusal, _ := apigate.Failure(errcode.Errorf(errcode.ShuttingDown, "node cannot connect"))
				connecthttp.NewErrorWriter().Write(w, r, refusal)
			}))
			defer node.Close()
			code, out := get(t, append(tc.urls, "--server", node.URL, root+"/")...)
			files, _ := filepath.Glob(root + "/[^.]*")
			if got := strings.TrimPrefix(strings.Join(files, " "), root+string(os.PathSeparator)); got != tc.want || (code == 0) != (tc.want != "") {
				t.Errorf("exit %d with the files %q, want %q:\n%s", code, got, tc.want, out)
			}
		})
	}
}

func TestServiceNamesTheFileAfterAFailedLookup(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) <= 2 { // the lookup sends HEAD and GET
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Content-Disposition", "attachment; filename=real.bin")
		io.WriteString(w, "content")
	}))
	defer origin.Close()
	root := t.TempDir()
	code, out := get(t, origin.URL+"/download?id=1", "--server", serveHere(t, root), root+"/")
	if got, err := os.ReadFile(filepath.Join(root, "real.bin")); code != 0 || string(got) != "content" {
		t.Errorf("exit %d, and real.bin has %q (%v):\n%s", code, got, err, out)
	}
}
