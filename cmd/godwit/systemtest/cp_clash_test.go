//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"golang.org/x/net/webdav"
)

func TestClashCheckSelectsAsTheRunDoes(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "links that are skipped",
			before:   "a/x=1 a/latest->x b/y=2 b/latest->y",
			commands: "cp -r a/ b/ d --links skip",
			after:    "a/x=1 a/latest->x b/y=2 b/latest->y d/x=1 d/y=2",
		},
		{
			name:     "links that are kept",
			before:   "a/x=1 a/latest->x b/y=2 b/latest->y",
			commands: "cp -r a/ b/ d --links keep",
			code:     2,
			says:     "same destination latest",
		},
		{
			name:     "file below a followed link",
			before:   "a/v1/x=1 a/now->v1 b/now/x=2",
			commands: "cp -r a/ b/ d --links follow --if-exists overwrite",
			code:     2,
			says:     "same destination now/x",
		},
		{
			name:     "files that may reach the age during the move",
			before:   "a/x=1 b/x=2",
			commands: "mv -r a/ b/ d --min-age 30d --if-exists overwrite",
			code:     2,
			says:     "same destination x",
		},
		{
			name:     "files below the size",
			before:   "a/x=1 a/y=333 b/x=2",
			commands: "cp -r a/ b/ d --min-size 2",
			after:    "a/x=1 a/y=333 b/x=2 d/y=333",
		},
	})
}

// lowerCaseServer returns the URL of a WebDAV server that ignores case, and its folder.
func lowerCaseServer(t *testing.T) (url, folder string) {
	folder = t.TempDir()
	dav := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = strings.ToLower(r.URL.Path)
		r.Header.Set("Destination", strings.ToLower(r.Header.Get("Destination")))
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return "webdav://" + server.Listener.Addr().String() + "/", folder
}

func TestNamesThatDifferInCase(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	sources := map[string]string{"a/IMG.jpg": "1", "a/img.jpg": "2", "b/Img.jpg": "3", "c/S/x": "4", "c/s/x": "5"}
	writeFiles(t, ".", sources)
	if names, _ := os.ReadDir("a"); len(names) != 2 {
		t.Skip("this disk ignores case")
	}
	writeFiles(t, ".", map[string]string{"list": "a/IMG.jpg\nb/Img.jpg\n"})
	url, folder := lowerCaseServer(t)
	for _, command := range []string{
		"mv a/*", "cp a/*", "mv c/*/x", "mv a/img.jpg b/Img.jpg", "mv -r b/ a/img.jpg", "cp -r a/i* b/", "put -i list",
	} {
		out := w.godwit(t, 5, append(strings.Fields(command), url, "--if-exists=overwrite")...)
		if !strings.Contains(out, "ignores case") {
			t.Errorf("%s says %q, want that the destination ignores case", command, out)
		}
		if written, _ := os.ReadDir(folder); len(written) > 0 {
			t.Fatalf("%s has left %v at the destination, want nothing", command, written)
		}
	}

	w.godwit(t, 0, "mv", "a/*", "d/", "--if-exists=overwrite")
	if moved, _ := os.ReadDir("d"); len(moved) != 2 {
		t.Errorf("a move to a disk that heeds case has left %v there, want both files", moved)
	}
}
