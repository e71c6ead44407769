//go:build integration || race

package systemtest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"godwit/internal/speedtest"
)

// withoutCloseNotify returns a handler whose responses have no length and end without close_notify.
// Each folder has a file a.txt. Below /cut/ the first response for a path is cut off, and below
// /changing/ each response for a file is different.
func withoutCloseNotify(t *testing.T) http.HandlerFunc {
	var mu sync.Mutex
	requests := map[string]int{}
	return func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		requests[r.URL.Path]++
		body := "the whole file\n"
		if strings.HasSuffix(r.URL.Path, "/") {
			body = `<html><title>Index of /</title><pre><a href="a.txt">a.txt</a></pre></html>`
		} else if strings.HasPrefix(r.URL.Path, "/changing/") {
			body = fmt.Sprint(requests[r.URL.Path], body)
		}
		if strings.HasPrefix(r.URL.Path, "/cut/") && requests[r.URL.Path] == 1 {
			body = body[:len(body)/2]
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n", body)
		_ = conn.(*tls.Conn).NetConn().Close()
	}
}

func TestServerWithoutCloseNotify(t *testing.T) {
	runWithoutCloseNotify(t, "testdata/close_notify.txtar")
}

// TestAttentionOfDownloads takes its doubts from such a server.
func TestAttentionOfDownloads(t *testing.T) {
	runWithoutCloseNotify(t, "testdata/attention.txtar")
}

func runWithoutCloseNotify(t *testing.T, script string) {
	speedtest.Full(t)
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Files:               []string{script},
		RequireExplicitExec: true,
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"exit": exitStatus, "until": untilPrinted},
		Setup: func(env *testscript.Env) error {
			site := httptest.NewTLSServer(withoutCloseNotify(t))
			env.Defer(site.Close)
			env.Setenv("SITE", site.URL)
			return setUp(env, 1)
		},
	})
}
