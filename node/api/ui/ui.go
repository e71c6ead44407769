// Package ui serves the web UI, a set of static files that call the node's API. The files contain no
// user data and are served without authentication.
//
// static/app.js routes URLs to screens, static/lib contains shared code, and each of the other
// folders implements one section of the UI. There is no build step; the files are served as is.
package ui

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// Path is the URL path of the web UI.
const Path = "/ui/"

//go:embed static
var static embed.FS

// policy is the Content-Security-Policy. It restricts the UI to its own files and its node's API.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'none'; frame-ancestors 'none'; base-uri 'none'"

// file is a static file, ready to be served.
type file struct {
	plain, gzipped []byte
	// digest is the content hash from which the ETags of the plain and gzipped versions are derived.
	digest string
}

// files returns all files by their path below static. They are compressed at the first request.
var files = sync.OnceValue(func() map[string]file {
	all := make(map[string]file)
	err := fs.WalkDir(static, "static", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		plain, err := static.ReadFile(path)
		if err != nil {
			return err
		}
		var gzipped bytes.Buffer
		w := gzip.NewWriter(&gzipped)
		_, err = w.Write(plain)
		err = errors.Join(err, w.Close())
		all[strings.TrimPrefix(path, "static/")] = file{plain, gzipped.Bytes(), fmt.Sprintf("%x", sha256.Sum256(plain))}
		return err
	})
	if err != nil {
		panic(err) // cannot fail, because all I/O is in memory
	}
	return all
})

// Handler serves the page below [Path].
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", policy)
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "no-referrer")
		// Browsers revalidate, so that they get the new page right after an upgrade.
		header.Set("Cache-Control", "no-cache")
		header.Set("Vary", "Accept-Encoding")
		name := cmp.Or(strings.TrimPrefix(r.URL.Path, Path), "index.html")
		f, found := files()[name]
		if !found {
			http.NotFound(w, r)
			return
		}
		content := f.plain
		tag := f.digest
		if acceptsGzip(r) {
			content = f.gzipped
			tag += "-gzip"
			header.Set("Content-Encoding", "gzip")
		}
		header.Set("ETag", `"`+tag+`"`)
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	})
}

// acceptsGzip reports whether Accept-Encoding lists gzip without a q-value, as browsers send it.
// All other clients get the uncompressed file.
func acceptsGzip(r *http.Request) bool {
	return slices.Contains(strings.Split(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ","), "gzip")
}

// Redirect sends browsers that request the root of a node to the page, and passes other
// requests to next.
func Redirect(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html") {
			RedirectToPage(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// RedirectToPage redirects a top-level path to [Path], keeping the query. The location is relative, because a
// proxy may serve the node below a prefix.
func RedirectToPage(w http.ResponseWriter, r *http.Request) {
	location := url.URL{Path: strings.TrimPrefix(Path, "/"), RawQuery: r.URL.RawQuery}
	w.Header().Set("Location", location.String())
	w.WriteHeader(http.StatusFound)
}
