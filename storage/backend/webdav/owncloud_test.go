package webdav_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// withFileIDs makes a server report the property of Nextcloud and ownCloud, if it is asked for.
func withFileIDs(w http.ResponseWriter, r *http.Request, server http.Handler) {
	request, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(request))
	own := httptest.NewRecorder()
	server.ServeHTTP(own, r)
	body := own.Body.String()
	if bytes.Contains(request, []byte("fileid")) {
		body = strings.Replace(body, "<D:prop>", `<D:prop><oc:fileid xmlns:oc="http://owncloud.org/ns">7</oc:fileid>`, 1)
	}
	w.WriteHeader(own.Code)
	_, _ = io.WriteString(w, body)
}

func TestOnlyOwnCloudIsWrittenDirectly(t *testing.T) {
	for name, c := range map[string]struct {
		server, put     fault
		exists, replace bool
		want            string
	}{
		"ownCloud":               {withFileIDs, noFault, true, true, "PUT.txt"},
		"ownCloud, lost reply":   {withFileIDs, first("PUT", loseResponse), true, true, "PUT.txt PUT.txt"},
		"ownCloud, a new file":   {withFileIDs, noFault, false, true, "PUT.godwit-part MOVE.godwit-part"},
		"ownCloud, keep a file":  {withFileIDs, noFault, true, false, ""},
		"a server without an ID": {noFault, noFault, true, true, "PUT.godwit-part MOVE.godwit-part"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			file := filepath.Join(folder, "file.txt")
			if c.exists {
				must(t, os.WriteFile(file, []byte("old"), 0o600))
			}
			var mu sync.Mutex
			var changes []string
			at := root(serve(t, folder, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
				if r.Method == "PROPFIND" {
					c.server(w, r, server)
					return
				}
				mu.Lock()
				changes = append(changes, r.Method+path.Ext(r.URL.Path))
				mu.Unlock()
				c.put(w, r, server)
			}))
			at.Place = at.Below("file.txt")
			code := send(t, newClient(t), at, c.replace)
			stored, _ := os.ReadFile(file)
			mu.Lock()
			defer mu.Unlock()
			got := strings.Join(changes, " ")
			if got != c.want || (code == "") != c.replace || (string(stored) == newContent) != c.replace {
				t.Errorf("code %q and content %q after %q, want %q", code, stored, got, c.want)
			}
		})
	}
}
