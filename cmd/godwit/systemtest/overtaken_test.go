//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/s3/s3test"
)

// contestedStore has the bucket "bucket". Another writer stores "newer" as to/file when the next content arrives
// after armed was set.
type contestedStore struct {
	put   func(key string, data []byte)
	get   func(key string) []byte
	armed atomic.Bool
}

func contest(t *testing.T, w *copyWorld, scheme string) *contestedStore {
	s := &contestedStore{}
	var fake http.Handler = w.s3
	s.put = func(key string, data []byte) { w.putObject("bucket/"+key, data, http.Header{}) }
	s.get = func(key string) []byte { return w.s3.Objects()["bucket/"+key] }
	variable := func(server string) (string, string) { return "AWS_ENDPOINT_URL", server }
	if scheme != "s3" {
		store := accounttest.New(scheme, "bucket")
		fake = store
		variable = store.Variable
		s.put = store.Put
		s.get = func(key string) []byte {
			o, _ := store.Get(key)
			return o.Data
		}
	}
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		sends := r.Method == http.MethodPut || strings.Contains(r.URL.Path, "/rewriteTo/")
		if sends && s.armed.CompareAndSwap(true, false) {
			s.put("to/file", []byte("newer"))
		}
		fake.ServeHTTP(out, r)
	}))
	t.Cleanup(server.Close)
	t.Setenv(variable(server.URL))
	return s
}

func TestLargeFileDoesNotReplaceNewerObject_Long(t *testing.T) {
	speedtest.Long(t)
	inParts := noise(1, 33<<20) // a sync sends a smaller local file with one request
	for _, c := range []struct {
		name, scheme string
		fromBucket   bool
		flags        []string
		server       func(*s3test.Fake)
		want         []byte
	}{
		{name: "one request", scheme: "s3"},
		{name: "parts", scheme: "s3"},
		{name: "parts", scheme: "az"},
		{name: "parts", scheme: "gs"},
		{name: "copy", scheme: "s3", fromBucket: true},
		{name: "copy", scheme: "az", fromBucket: true},
		{name: "copy", scheme: "gs", fromBucket: true},
		{name: "copied parts", scheme: "s3", fromBucket: true, flags: []string{"--part-size=5M"}},
		{name: "ignored condition", scheme: "s3", server: func(f *s3test.Fake) { f.Ignore("If-Match") }},
		{name: "without update", scheme: "gs", flags: []string{"--update=false", "--if-exists=overwrite"}, want: inParts},
		{name: "without update", scheme: "s3", flags: []string{"--update=false", "--if-exists=overwrite"}, want: inParts},
	} {
		t.Run(c.scheme+" "+c.name, func(t *testing.T) {
			data := inParts
			if c.name == "one request" || c.name == "copy" {
				data = data[:11<<20]
			}
			w := newCopyWorld(t)
			if c.server != nil {
				c.server(w.s3)
			}
			store := contest(t, w, c.scheme)
			source := t.TempDir()
			bucket := c.scheme + "://bucket/"

			writeDated(t, filepath.Join(source, "file"), "old", time.Unix(1e9, 0))
			w.exits(t, 0, "cp", filepath.Join(source, "file"), bucket+"to/")
			writeDated(t, filepath.Join(source, "file"), string(data), time.Unix(1e9+60, 0))
			if c.fromBucket {
				w.exits(t, 0, "cp", filepath.Join(source, "file"), bucket+"from/")
				source = bucket + "from/"
			}

			store.armed.Store(true)
			w.exits(t, 0, append([]string{"cp", "-r", source, bucket + "to/", "--update"}, c.flags...)...)
			want := []byte("newer")
			if c.want != nil {
				want = c.want
			}
			if got := store.get("to/file"); !bytes.Equal(got, want) || store.armed.Load() {
				t.Errorf("the object has %d bytes, want %d", len(got), len(want))
			}
		})
	}
}
