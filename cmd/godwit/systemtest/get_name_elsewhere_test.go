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
	"testing"

	"connectrpc.com/connect"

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
				connect.NewErrorWriter().Write(w, r, refusal)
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
