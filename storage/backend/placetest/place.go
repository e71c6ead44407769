// Package placetest provides an in-process server for every kind of storage location, for tests that copy files between
// them.
package placetest

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/place"
)

// Place is a test folder that can be used as the source or destination of a transfer.
type Place struct {
	// Kind is the URL scheme. URL is the folder's URL, including credentials and a trailing slash.
	Kind, URL string
	// Flags are the "godwit cp" flags needed to access the folder.
	Flags []string
	// Put stores a file with an old modification time. It is set only for sources.
	Put func(name string, content []byte)
	// Get returns a file's content, or nil if there is no such file.
	Get func(name string) []byte
	// Folder is the local directory that holds the files, for local and file server locations.
	Folder string
}

// Sources starts one source of each kind. The local source is in folder, and the S3 source has its
// own server.
func Sources(t *testing.T, folder string) []Place {
	t.Helper()
	web := inFolder(t, "http", t.TempDir())
	fake := s3test.NewFake(t)
	web.URL = serve(t, "http", "reader", http.FileServer(http.Dir(web.Folder)))
	bucket := Place{Kind: "s3", URL: "s3://from/", Flags: []string{"--source-endpoint-url", fake.Endpoint}}
	bucket.Put = func(name string, content []byte) { PutObject(t, fake, "from/"+name, content) }
	bucket.Get = func(name string) []byte { return fake.Objects()["from/"+name] }
	return append(fileServers(t, folder, "source"), bucket, web)
}

// Destinations returns one destination of each kind, starting servers as needed. The local destination is in folder,
// and the S3 destination uses the given fake server.
func Destinations(t *testing.T, folder string, fake *s3test.Fake) []Place {
	t.Helper()
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	web := Place{Kind: "http", URL: sink.URL("/"), Flags: []string{"--protocol", "content-range", "--part-size", "1M"}}
	web.Get = func(name string) []byte {
		o, _ := sink.Object("/" + name)
		return o.Data
	}
	bucket := Place{
		Kind: "s3",
		URL:  "s3://results/",
		Get:  func(name string) []byte { return fake.Objects()["results/"+name] },
	}
	return append(fileServers(t, folder, "dest"), bucket, web)
}

// fileServers returns a local folder and SFTP, FTP and WebDAV servers, each backed by a local directory. end names
// their role in the copy, and is used as the prefix of their command-line flags.
func fileServers(t *testing.T, folder, end string) []Place {
	t.Helper()
	local := inFolder(t, "file", folder)
	secure := inFolder(t, "sftp", t.TempDir())
	plain := inFolder(t, "ftp", t.TempDir())
	dav := inFolder(t, "webdav", t.TempDir())
	local.URL = place.FileURL(folder + "/")
	server := sftptest.New(t, secure.Folder, nil)
	secure.URL = "sftp://" + sftptest.User + ":" + sftptest.Password + "@" + server.Addr + "/~/"
	secure.Flags = []string{"--" + end + "-host-key", ssh.FingerprintSHA256(server.HostKey)}
	plain.URL = "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + ftptest.New(t, plain.Folder).Addr + "/"
	dav.URL = serve(t, "webdav", end, &webdav.Handler{
		FileSystem: webdav.Dir(dav.Folder),
		LockSystem: webdav.NewMemLS(),
	})
	return []Place{local, secure, plain, dav}
}

func inFolder(t *testing.T, kind, folder string) Place {
	t.Helper()
	check(t, os.MkdirAll(folder, 0o700))
	hourAgo := time.Now().Add(-time.Hour) // one time for all, so that no result depends on when a second ends
	return Place{
		Kind:   kind,
		Folder: folder,
		Put: func(name string, content []byte) {
			path := filepath.Join(folder, name)
			check(t, os.WriteFile(path, content, 0o600))
			check(t, os.Chtimes(path, hourAgo, hourAgo))
		},
		Get: func(name string) []byte {
			content, _ := os.ReadFile(filepath.Join(folder, name))
			return content
		},
	}
}

// serve starts an HTTP server for handler and returns its URL. A request from anyone other than user fails the test.
func serve(t *testing.T, scheme, user string, handler http.Handler) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, _, _ := r.BasicAuth(); name != user {
			t.Errorf("the %s server of %s got the login of %q", scheme, user, name)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return scheme + "://" + user + ":secret@" + server.Listener.Addr().String() + "/"
}

// PutObject stores an object named "bucket/key" on the server.
func PutObject(t *testing.T, fake *s3test.Fake, name string, content []byte) {
	t.Helper()
	w := httptest.NewRecorder()
	fake.ServeHTTP(w, httptest.NewRequest(http.MethodPut, (&url.URL{Path: "/" + name}).EscapedPath(), bytes.NewReader(content)))
	if w.Code != http.StatusOK {
		t.Errorf("storing %s: status %d", name, w.Code)
	}
}

// Leftovers returns the paths of godwit's temporary files under folder. It returns nil if folder is "".
func Leftovers(folder string) (paths []string) {
	_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error { // a missing folder has none
		if strings.Contains(filepath.Base(path), ".godwit-") {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}
