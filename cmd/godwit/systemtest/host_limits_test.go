//go:build integration || race

package systemtest

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/webdav"

	"godwit/internal/speedtest"
)

// serveSerially starts a WebDAV server, and counts the requests that arrive during another one.
func serveSerially(t *testing.T) (url string, overlaps *atomic.Int32) {
	const yields = 2000
	handler := &webdav.Handler{FileSystem: webdav.NewMemFS(), LockSystem: webdav.NewMemLS()}
	overlaps = &atomic.Int32{}
	var active atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if active.Add(1) > 1 {
			overlaps.Add(1)
		}
		for range yields { // lets a request that was sent at the same time arrive
			runtime.Gosched()
		}
		response := httptest.NewRecorder()
		handler.ServeHTTP(response, r)
		active.Add(-1) // before the client can send its next request
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	}))
	t.Cleanup(server.Close)
	return "webdav://" + server.Listener.Addr().String() + "/", overlaps
}

func TestEveryCommandKeepsToHostConnections(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	const limit = "--host-connections=1"
	for _, statedBy := range []string{"command", "command with --server", "service", "remote"} {
		t.Run(statedBy, func(t *testing.T) {
			w := newCopyWorld(t)
			root := t.TempDir()
			t.Chdir(root)
			for i := range 4 {
				name := fmt.Sprintf("in/%d/f%d", i, i)
				if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, []byte(name), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			url, overlaps := serveSerially(t)
			var flags []string
			switch statedBy {
			case "command":
				flags = []string{limit}
			case "command with --server":
				flags = []string{limit, "--server", serveHere(t, root)}
			case "service":
				flags = []string{"--host-connections=8", "--server", serveHere(t, root, limit)}
			case "remote":
				w.godwit(t, 0, "remote", "create", "box", url, limit)
				url = "box:"
			}
			for _, line := range []string{
				"sync in @a",
				"put in/0/f0 in/1/f1 in/2/f2 @b/",
				"ls -r @a",
				"check --content in @a",
				"get @b/f0 @b/f1 @b/f2 got/",
				// The first match cancels a listing, and the server would still count a canceled request.
				// So these wildcards match only in the last folder that is read.
				"cp @a/*/f3* last/",
				"cp @b/f* copied/",
				"cp -r in @c",
				"mv -r @c moved --stable-for 0",
				"rm -r --yes @a",
			} {
				args := strings.Fields(strings.ReplaceAll(line, "@", url))
				w.godwit(t, 0, slices.Concat(args, flags)...)
				if got := overlaps.Swap(0); got != 0 {
					t.Errorf("%s: %d requests overlapped, want 0", line, got)
				}
			}
			if got, want := filesIn(t, root+"/moved"), filesIn(t, root+"/in"); !maps.Equal(got, want) {
				t.Errorf("got the files %v, want %v", got, want)
			}
		})
	}
}

func TestHostLimitsAreCheckedAndStored(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	url, _ := serveSerially(t)
	for _, step := range []struct {
		line string
		exit int
		says string
	}{
		{"ls @ --request-rate 10/s", 2, "requests per second"},
		{"rm @a --host-connections=-1", 2, "between 1 and"},
		{"sync create local a b --request-rate 1", 0, "--request-rate has no effect between local files"},
		{"sync create up a @ --host-connections 3 --request-rate 0.5", 0, ""},
		{"sync show up", 0, "--host-connections 3 --request-rate 0.5"},
		{"get @a --id down --no-start --request-rate 2", 0, ""},
		{"transfer show down", 0, "2 requests/s"},
		{"remote create box @ --host-connections 3", 0, "3 connections\n"},
		{"remote set box --request-rate 2.5", 0, "3 connections, 2.5 requests/s"},
		{"remote set box --host-connections 0", 0, ""},
		{"remote show box", 0, "  2.5 requests/s"},
	} {
		args := strings.Fields(strings.ReplaceAll(step.line, "@", url))
		if got := w.godwit(t, step.exit, args...); !strings.Contains(got, step.says) {
			t.Errorf("%s: got %q, want %q in it", step.line, got, step.says)
		}
	}
}
