package webdav_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/webdav"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const newContent = "the new content"

func codeOf(err error) errcode.Code {
	if err == nil {
		return ""
	}
	return backend.AsError(err).Code
}

// send uploads newContent, with one more attempt after a transient failure. It returns the code of the
// last failure.
func send(t *testing.T, c *webdav.Client, at backend.Location, replace bool) errcode.Code {
	u := &upload.Upload{URL: at.URL(), Headers: at.Headers, Size: int64(len(newContent)), Replace: replace}
	u.Open = func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(newContent[offset : offset+length])), nil
	}
	// The confirmation is dropped, as in a crash before it is recorded.
	progress := upload.Progress{Confirmed: func(int64, time.Time) {}}
	opened, f := c.OpenSession(t.Context(), u)
	u.Session = opened.Session
	if f == nil {
		_, f = c.Send(t.Context(), u, 0, progress)
	}
	if f != nil && f.Err.Code.Class() == errcode.Transient {
		var found upload.Found
		if found, f = c.FindSession(t.Context(), u); f == nil && found.Answer == nil {
			_, f = c.Send(t.Context(), u, found.Offset, progress)
		}
	}
	if f != nil {
		return f.Err.Code
	}
	return ""
}

// first applies a fault to the first request with a method.
func first(method string, handle fault) fault {
	var seen atomic.Bool
	return func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		if r.Method == method && !seen.Swap(true) {
			handle(w, r, server)
		} else {
			server.ServeHTTP(w, r)
		}
	}
}

func status(code int) fault {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(code) }
}

// loseResponse executes a request and reports a failure.
func loseResponse(w http.ResponseWriter, r *http.Request, server http.Handler) {
	server.ServeHTTP(httptest.NewRecorder(), r)
	w.WriteHeader(http.StatusGatewayTimeout)
}

// after sends another request to the server after the request of the client.
func after(method, path, body string) fault {
	return func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		own := httptest.NewRecorder()
		server.ServeHTTP(own, r)
		server.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, path, strings.NewReader(body)))
		w.WriteHeader(own.Code)
	}
}

func TestUploadFaults(t *testing.T) {
	const other = "THE NEW CONTENT"
	for name, c := range map[string]struct {
		fault   fault
		replace bool
		code    errcode.Code
		content string // "" for no file
	}{
		"the response to MOVE is lost":     {fault: first("MOVE", loseResponse), content: newContent},
		"the response to PUT is lost":      {fault: first("PUT", loseResponse), content: newContent},
		"the file is locked":               {fault: first("PUT", status(http.StatusLocked)), content: newContent},
		"another client creates a folder":  {fault: first("MKCOL", loseResponse), content: newContent},
		"another file appears":             {fault: first("PUT", after("PUT", "/dav/a/file", other)), code: errcode.DestExists, content: other},
		"another file appears, to replace": {fault: first("PUT", after("PUT", "/dav/a/file", other)), replace: true, content: newContent},
		"a folder appears":                 {fault: first("PUT", after("MKCOL", "/dav/a/file", "")), replace: true, code: errcode.Status},
		"MOVE fails in a multistatus":      {fault: first("MOVE", status(http.StatusMultiStatus)), code: errcode.Status},
		"the disk is full":                 {fault: first("PUT", status(http.StatusInsufficientStorage)), code: errcode.Status},
		"a refused login":                  {fault: first("PROPFIND", status(http.StatusUnauthorized)), code: errcode.Login},
		"no WebDAV":                        {fault: first("PROPFIND", status(http.StatusOK)), code: errcode.Status},
		"another file of the same size takes the place of the temporary file": {
			fault: first("MOVE", func(w http.ResponseWriter, r *http.Request, server http.Handler) {
				r.Method = http.MethodDelete
				after("PUT", "/dav/a/file", other)(httptest.NewRecorder(), r, server)
				w.WriteHeader(http.StatusGatewayTimeout)
			}),
			code: errcode.DestExists, content: other,
		},
		"the server stores less than it accepts": {
			fault: first("PUT", func(w http.ResponseWriter, r *http.Request, server http.Handler) {
				_, _ = io.ReadFull(r.Body, make([]byte, 3))
				server.ServeHTTP(w, r)
			}),
			code: errcode.SessionLost,
		},
		"a proxy changes the host": {
			fault: func(w http.ResponseWriter, r *http.Request, server http.Handler) {
				r.Host = "inside"
				server.ServeHTTP(w, r)
			},
			content: newContent,
		},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			at := root(serve(t, folder, c.fault))
			at.Place = place.Of(at.URL() + "a/file")
			code := send(t, newClient(t), at, c.replace)
			if got, _ := os.ReadFile(filepath.Join(folder, "a/file")); code != c.code || string(got) != c.content {
				t.Errorf("code %q and content %q, want %q and %q", code, got, c.code, c.content)
			}
		})
	}
}

// Some servers respond to GET of a folder with a page.
func TestFolderIsNoFile(t *testing.T) {
	folder := t.TempDir()
	must(t, os.Mkdir(filepath.Join(folder, "folder"), 0o700))
	must(t, os.WriteFile(filepath.Join(folder, "page.html"), []byte("<html>"), 0o600))
	addr := serve(t, folder, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, "<html>")
		} else {
			server.ServeHTTP(w, r)
		}
	})
	for name, want := range map[string]errcode.Code{"folder": errcode.Status, "page.html": ""} {
		req := root(addr).Request()
		req.URL += name
		r, err := newClient(t).Open(t.Context(), req)
		if err == nil {
			must(t, r.Body.Close())
		}
		if codeOf(err) != want {
			t.Errorf("Open of %s: error %v, want the code %q", name, err, want)
		}
	}
}

func TestListingsOfOtherServers(t *testing.T) {
	entry := func(href, properties string) string {
		return "<d:response><d:href>" + href + "</d:href><d:propstat><d:prop>" + properties + "</d:prop><d:status>HTTP/1.1 200 OK</d:status></d:propstat></d:response>"
	}
	refusal := func(href, code string) string {
		return "<d:response><d:href>" + href + "</d:href><d:status>HTTP/1.1 " + code + " No</d:status></d:response>"
	}
	const folder, file, end = "<d:resourcetype><d:collection/></d:resourcetype>", "<d:resourcetype/>", "</d:multistatus>\n"
	start := "\ufeff" + `<?xml version="1.0"?><d:multistatus xmlns:d="DAV:">`
	self := start + entry("/dav/", folder)
	for document, want := range map[string]string{
		self + end: "",

		start + entry("https://inside/DAV/b%20c", folder) + entry("/dav", folder) + entry("/dav/100% a", file) + entry("/dav/dav", file) + end: "100% a|b c/|dav",

		self + refusal("/dav/gone", "404") + entry("/dav/a", file) + end:                                                              "list.failed",
		self + refusal("/dav/a</d:href><d:href>/dav/b", "200") + end:                                                                  "list.failed",
		self + "<response><href>/dav/a</href></response>" + end:                                                                       "list.failed",
		self + "<d:error><d:number-of-matches-within-limits/></d:error>" + end:                                                        "list.failed",
		strings.Replace(self, "</d:response>", "<d:propstat><d:status>HTTP/1.1 507 No</d:status></d:propstat></d:response>", 1) + end: "list.failed",
		self + entry("/dav/..%2Fa", file) + end:                                                                                       "list.name",
		self + entry("/dav/a", file) + refusal("/dav/", "507") + end:                                                                  "list.failed",
		self + refusal("/dav/a", "500") + end:                                                                                         "list.failed",
		self + entry("/other/a", file) + end:                                                                                          "list.failed",
		self + entry("/dav/a", file):                                                                                                  "list.failed",
		self + entry("/dav/a", file) + end + "Internal Server Error":                                                                  "list.failed",
		start + end:     "list.failed",
		"<html></html>": "list.failed",
	} {
		addr := serve(t, t.TempDir(), func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.WriteHeader(http.StatusMultiStatus)
			_, _ = io.WriteString(w, document)
		})
		var got []string
		for info, err := range newClient(t).List(t.Context(), root(addr), backend.ListOptions{}) {
			got = append(got, info.Path)
			if err != nil {
				got[len(got)-1] = string(codeOf(err))
			}
		}
		if !slices.Equal(got, strings.FieldsFunc(want, func(r rune) bool { return r == '|' })) {
			t.Errorf("%s\ngot %q, want %q", document, got, want)
		}
	}
}
