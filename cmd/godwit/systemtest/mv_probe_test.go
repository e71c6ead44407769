//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
)

func isProbeCall(c s3test.Call, op string) bool {
	return c.Op == op && strings.Contains(c.Name, "/.godwit-probe-")
}

func TestProbeIsWrittenAtTheSource(t *testing.T) {
	w := newCopyWorld(t)
	w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
		faulttest.Hit(t)
		if isProbeCall(c, "PutObject") && strings.HasPrefix(c.Name, "partner/") {
			t.Errorf("the destination gets %s", c.Name)
		}
		return s3test.Fault{}
	})
	local := t.TempDir()
	writeDated(t, filepath.Join(local, "a"), "text", time.Unix(1e9, 0))
	w.putObject("bucket/from/b", []byte("text"), http.Header{})
	for _, source := range []string{local, "s3://bucket/from/."} {
		wantNoWarning(t, w.exits(t, 0, "mv", "-r", source, "s3://partner/in/"))
	}
	w.wantObjects(t, "partner/in/a", "partner/in/b")
}

func TestProbeThatStaysIsReported(t *testing.T) {
	for _, move := range fileAndFolder {
		w := newCopyWorld(t)
		w.putObject("bucket/from/file", []byte("text"), http.Header{})
		w.putObject("vault/to/file", []byte("text"), http.Header{})
		refuseCalls(w.s3, accessDenied, func(c s3test.Call) bool {
			if kept := c.Header.Get("X-Amz-Storage-Class") + c.Header.Get("X-Amz-Object-Lock-Legal-Hold"); isProbeCall(c, "PutObject") && kept != "" {
				t.Errorf("the probe is stored with %s", kept)
			}
			if strings.HasPrefix(c.Name, "vault/") {
				return c.Op == "DeleteObject"
			}
			return c.Op == "PutObject"
		})
		out := move.between(t, w, "s3://bucket/", "s3://vault/", "--storage-class=GLACIER", "--s3-header=x-amz-object-lock-legal-hold: ON")
		wantInOutput(t, out, "s3://vault/to/.godwit-probe-")
		w.s3.SetFaults(nil)
		w.exits(t, 0, "rm", "-r", "--yes", "s3://vault/to/")
		w.wantObjects(t)
	}
}

func TestProbeFindsTheSourceBehindAWriteOnlyDestination(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("bucket/file", []byte("text"), http.Header{})
	writeOnly := httptest.NewServer(http.HandlerFunc(func(resp http.ResponseWriter, req *http.Request) {
		if req.Method == http.MethodGet || req.Method == http.MethodHead {
			resp.WriteHeader(http.StatusForbidden)
			return
		}
		w.s3.ServeHTTP(resp, req)
	}))
	defer writeOnly.Close()
	t.Setenv("AWS_ENDPOINT_URL", writeOnly.URL)
	out := w.exits(t, 2, "mv", "--source-endpoint-url", w.s3.Endpoint, "--if-exists=overwrite", "s3://bucket/file", "s3://bucket/file")
	wantInOutput(t, out, "nothing was removed")
	w.wantObjects(t, "bucket/file")
}

func TestProbeFindsTheSourceBehindACache(t *testing.T) {
	w := newCopyWorld(t)
	source := t.TempDir()
	file := filepath.Join(source, "file")
	writeDated(t, file, "text", time.Unix(1e9, 0))
	files := &webdav.Handler{FileSystem: webdav.Dir(source), LockSystem: webdav.NewMemLS()}
	cached := httptest.NewServer(http.HandlerFunc(func(resp http.ResponseWriter, req *http.Request) {
		if req.Method == http.MethodGet && strings.Contains(req.URL.Path, ".godwit-probe-") {
			resp.WriteHeader(http.StatusNotFound)
			return
		}
		files.ServeHTTP(resp, req)
	}))
	defer cached.Close()
	destination := strings.Replace(cached.URL, "http:", "webdav:", 1) + "/"
	for _, args := range [][]string{{"mv", file}, {"mv", "-r", source + "/."}} {
		wantInOutput(t, w.exits(t, 2, append(args, destination)...), "nothing was removed")
		wantFileText(t, file, "text")
	}
}

// Before it replaces a file on the server of its source, a sync writes a probe. The destination refuses that.
func TestFeedWritesNoProbeAtItsSource(t *testing.T) {
	w := newCopyWorld(t)
	top := t.TempDir()
	for folder, text := range map[string]string{"from": "new text", "to": "old"} {
		if err := os.Mkdir(filepath.Join(top, folder), 0o700); err != nil {
			t.Fatal(err)
		}
		writeDated(t, filepath.Join(top, folder, "file"), text, time.Unix(1e9, 0))
	}
	files := &webdav.Handler{FileSystem: webdav.Dir(top), LockSystem: webdav.NewMemLS()}
	var probed atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(resp http.ResponseWriter, req *http.Request) {
		reads := req.Method == http.MethodGet || req.Method == http.MethodHead || req.Method == "PROPFIND"
		switch {
		case !reads && strings.HasPrefix(req.URL.Path, "/from"):
			t.Errorf("the feed has sent %s %s; want it to only read its source", req.Method, req.URL.Path)
		case !reads && strings.Contains(req.URL.Path, ".godwit-probe-"):
			probed.Store(true)
			resp.WriteHeader(http.StatusForbidden)
			return
		}
		files.ServeHTTP(resp, req)
	}))
	defer server.Close()
	url := strings.Replace(server.URL, "http:", "webdav:", 1)
	w.exits(t, 0, "sync", url+"/from/", url+"/to/", "--outbox", "--if-exists=overwrite")
	wantFileText(t, filepath.Join(top, "to", "file"), "new text")
	if !probed.Load() {
		t.Error("the destination has refused no probe, so the test shows nothing")
	}
}
