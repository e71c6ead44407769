package webdav_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/place"
)

// hideDots omits the names that begin with a dot from listings, as nginx does.
func hideDots(w http.ResponseWriter, r *http.Request, server http.Handler) {
	recorder := httptest.NewRecorder()
	server.ServeHTTP(recorder, r)
	w.WriteHeader(recorder.Code)
	dotted := regexp.MustCompile(`<D:response><D:href>[^<]*/\..*?</D:response>`)
	_, _ = w.Write(dotted.ReplaceAll(recorder.Body.Bytes(), nil))
}

func TestFolderIsRemovedOnlyIfItIsProvenEmpty(t *testing.T) {
	for name, tc := range map[string]struct {
		handle fault
		file   string
	}{
		"empty":       {noFault, ""},
		"file":        {noFault, "f"},
		"hidden file": {hideDots, ".f"},
	} {
		top := t.TempDir()
		must(t, os.Mkdir(filepath.Join(top, "d"), 0o700))
		if tc.file != "" {
			must(t, os.WriteFile(filepath.Join(top, "d", tc.file), nil, 0o600))
		}
		at := root(serve(t, top, tc.handle))
		at.Place = place.Of(at.URL() + "d")
		err := newClient(t).RemoveFolder(t.Context(), at)
		left, gone := os.ReadDir(filepath.Join(top, "d"))
		if tc.file == "" && (err != nil || gone == nil) {
			t.Errorf("%s: the folder stays: %v", name, err)
		}
		if tc.file != "" && (err == nil || len(left) != 1) {
			t.Errorf("%s: got %v, and the folder has %v", name, err, left)
		}
	}
}

func TestListingGoesOnAfterAFolderThatBreaksIt(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	for _, name := range []string{"a/f", "locked/f", "z/f"} {
		backendtest.Folder(top).Put(t, name, nil, time.Now())
	}
	at := root(serve(t, top, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/locked/") && r.Header.Get("Depth") == "1" {
			panic(http.ErrAbortHandler)
		}
		server.ServeHTTP(w, r)
	}))
	got := backendtest.Paths(newClient(t).List(t.Context(), at, backend.ListOptions{Recursive: true}))
	if want := []string{"a/f", "locked/!list.failed", "z/f"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFolderThatCannotBeRemovedStaysEmpty(t *testing.T) {
	top := t.TempDir()
	must(t, os.Mkdir(filepath.Join(top, "d"), 0o700))
	at := root(serve(t, top, first(http.MethodDelete, status(http.StatusForbidden))))
	at.Place = place.Of(at.URL() + "d")
	err := newClient(t).RemoveFolder(t.Context(), at)
	if left, _ := os.ReadDir(filepath.Join(top, "d")); err == nil || len(left) > 0 {
		t.Errorf("got %v, and the folder has %v", err, left)
	}
}

// keepsParent deletes only the content of a folder that has any, as Apache does if the path is long. It then calls after.
func keepsParent(top string, after func()) fault {
	return func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		folder := filepath.Join(top, strings.TrimPrefix(r.URL.Path, "/dav"))
		entries, _ := os.ReadDir(folder)
		if r.Method != http.MethodDelete || len(entries) == 0 {
			server.ServeHTTP(w, r)
			return
		}
		for _, entry := range entries {
			_ = os.RemoveAll(filepath.Join(folder, entry.Name()))
		}
		after()
		w.WriteHeader(http.StatusMultiStatus)
	}
}

func TestRemoveFolderWithLongPath(t *testing.T) {
	for server, start := range map[string]func(t *testing.T, top string) string{
		"in process": func(t *testing.T, top string) string { return serve(t, top, keepsParent(top, func() {})) },
		"Apache":     serveApache,
	} {
		t.Run(server, func(t *testing.T) {
			top := t.TempDir()
			at := root(start(t, top))
			at.Place = place.Of(at.URL() + strings.Repeat("n", 200) + "/")
			client := newClient(t)
			must(t, client.CreateFolders(t.Context(), at))
			must(t, client.RemoveFolder(t.Context(), at))
			if left, err := os.ReadDir(top); err != nil || len(left) > 0 {
				t.Errorf("got %v and %v, want no entries", left, err)
			}
		})
	}
}

func TestSecondDeleteOfAFolderKeepsANewFile(t *testing.T) {
	top := t.TempDir()
	must(t, os.Mkdir(filepath.Join(top, "d"), 0o700))
	file := filepath.Join(top, "d", ".new")
	arrive := sync.OnceFunc(func() { _ = os.WriteFile(file, nil, 0o600) })
	at := root(serve(t, top, keepsParent(top, arrive)))
	at.Place = place.Of(at.URL() + "d")
	err := newClient(t).RemoveFolder(t.Context(), at)
	if _, statErr := os.Stat(file); err == nil || statErr != nil {
		t.Errorf("got %v and for the file %v, want an error and the file", err, statErr)
	}
}
