package httpupload

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// folderServer accepts every request, and closes the connection instead if hangUp is set.
type folderServer struct {
	*httptest.Server
	probes, connections atomic.Int32
	hangUp              atomic.Bool
}

func newFolderServer(t *testing.T) *folderServer {
	s := &folderServer{}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if s.hangUp.Swap(false) {
			panic(http.ErrAbortHandler)
		}
		if r.Method == http.MethodOptions {
			s.probes.Add(1)
		}
	}))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			s.connections.Add(1)
		}
	}
	s.Start()
	t.Cleanup(s.Close)
	return s
}

func (s *folderServer) put(t *testing.T, c *Client, name string, change func(*upload.Upload)) {
	t.Helper()
	d, content := newUpload(outgoing.ProtocolPut, s.URL+name, 10)
	d.Name = path.Base(name)
	d.Outgoing.Name = d.Name
	change(d)
	content.content.Size = d.Size
	folder := *d // a transfer appends the name only after its probe
	folder.URL = strings.TrimSuffix(d.URL, d.Name)
	_, f := c.Probe(t.Context(), &folder)
	if f == nil {
		_, f = send(t, c, d, content, 0, &noted{})
	}
	if f != nil {
		t.Fatal(f.Err)
	}
}

func unchanged(*upload.Upload) {}

func TestSmallFilesOfAFolderShareProbeAndConnection(t *testing.T) {
	header := func(name string) func(*upload.Upload) {
		return func(d *upload.Upload) { d.Headers = []place.Header{{Name: name, Value: "*"}} }
	}
	for name, c := range map[string]struct {
		first, second       func(*upload.Upload)
		probes, connections int32
	}{
		"alike":        {unchanged, unchanged, 0, 0},
		"other login":  {unchanged, header("Authorization"), 1, 1},
		"other folder": {unchanged, func(d *upload.Upload) { d.URL += "/b" }, 1, 1},
		"endpoint":     {unchanged, func(d *upload.Upload) { d.Name = "c" }, 1, 1},
		"signed":       {unchanged, func(d *upload.Upload) { d.URL += "?signature=1" }, 1, 1},
		"large":        {unchanged, func(d *upload.Upload) { d.Size = maxSmallPut + 1 }, 1, 1},
		"conditional":  {header("If-None-Match"), header("If-None-Match"), 1, 1},
		"POST":         {unchanged, func(d *upload.Upload) { d.Method = http.MethodPost }, 0, 1},
	} {
		s := newFolderServer(t)
		client := newClient(t, nil)
		s.put(t, client, "/in/a", c.first)
		s.probes.Store(0)
		s.connections.Store(0)
		s.put(t, client, "/in/b", c.second)
		if s.probes.Load() != c.probes || s.connections.Load() != c.connections {
			t.Errorf("%s: %d probes and %d new connections, want %d and %d", name, s.probes.Load(), s.connections.Load(), c.probes, c.connections)
		}
	}
}

func TestClosedSharedConnectionIsNoFailure(t *testing.T) {
	s := newFolderServer(t)
	client := newClient(t, nil)
	s.put(t, client, "/in/a", unchanged)
	s.hangUp.Store(true)
	s.put(t, client, "/in/b", unchanged)
	if s.hangUp.Load() {
		t.Error("the connection was not closed")
	}
}
