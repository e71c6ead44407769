package web_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
)

func TestFolderLinkedWithoutSlash(t *testing.T) {
	const date = " 02-Jan-2024 03:04 "
	link := func(name, details string) string { return `<a href="` + name + `">` + name + "</a>" + details + "\n" }
	folders := []string{"/pool", "/v1.2", "/conf.d", "/a.zip", "/mirror/far"}
	redirects := map[string]string{"/far": "/mirror/far", "/far/": "/mirror/far/", "/latest": "/README", "/gone": "/"}
	statuses := map[string]int{"/closed": 403, "/missing": 404, "/broken": 500, "/no-head": 501, "/busy": 502, "/locked/": 403}
	for name, c := range map[string]struct {
		title, rows string
		// want has the listed paths, and probed the names that are requested with HEAD.
		want, probed string
	}{
		"dash for a size":      {rows: link("README", date+"12") + link("pool", date+"-"), want: "README pool/f.deb", probed: "pool"},
		"no columns":           {rows: link("README", "") + link("pool", ""), want: "README pool/f.deb", probed: "README pool"},
		"dots in names":        {rows: link("v0.2", "") + link("v1.2", "") + link("conf.d", ""), want: "conf.d/f.deb v0.2 v1.2/f.deb", probed: "v0.2 v1.2 conf.d"},
		"named like a file":    {rows: link("a.zip", date+"-"), want: "a.zip/f.deb", probed: "a.zip"},
		"slash after the link": {rows: link("a.zip", "/") + link("README", "   12"), want: "README a.zip/f.deb", probed: "a.zip"},
		"on a mirror":          {rows: link("far", ""), want: "far/f.deb", probed: "far"},
		"forbidden folder":     {rows: link("locked", ""), want: "locked/!list.denied", probed: "locked"},
		"outage":               {rows: link("busy", ""), want: "!http.unavailable", probed: "busy"},

		"exact size":        {rows: link("README", date+"0"), want: "README"},
		"rounded size":      {rows: link("README", date+"12K") + link("NEWS", " Jan 2 1.5 MiB"), want: "NEWS README"},
		"known extension":   {rows: link("a.deb", "") + link("b.tar.gz", ""), want: "a.deb b.tar.gz"},
		"unknown extension": {rows: link("a.xyz", "") + link("b.xyz", ""), want: "a.xyz b.xyz", probed: "a.xyz"},
		"slash in the link": {rows: link("pool/", date+"-"), want: "pool/f.deb"},
		"Apache":            {rows: link("?C=N;O=D", "") + link("README", ""), want: "README"},
		"Python":            {title: "Directory listing for /", rows: link("README", ""), want: "README"},
		"other redirects":   {rows: link("gone", "") + link("latest", ""), want: "gone latest", probed: "gone latest"},
		"unsafe name":       {rows: link("a%2Fb", ""), want: "a/b!list.name"},
		"unreadable files": {
			rows:   link("broken", "") + link("closed", "") + link("missing", "") + link("no-head", ""),
			want:   "broken closed missing no-head",
			probed: "broken closed missing no-head",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			var probed []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				const page = "<html><title>%s</title><pre>%s</pre></html>"
				path := r.URL.Path
				mu.Lock()
				defer mu.Unlock()
				if r.Method == http.MethodHead && strings.Contains(c.rows, ">"+path[1:]+"</a>") && path != "/" {
					probed = append(probed, path[1:])
				}
				switch {
				case path == "/":
					fmt.Fprintf(w, page, cmp.Or(c.title, "Index of /"), c.rows)
				case statuses[path] != 0:
					w.WriteHeader(statuses[path])
				case redirects[path] != "":
					http.Redirect(w, r, redirects[path], http.StatusFound)
				case slices.Contains(folders, path), path == "/locked":
					http.Redirect(w, r, path+"/", http.StatusMovedPermanently)
				case strings.HasSuffix(path, "/"):
					fmt.Fprintf(w, page, "Index of "+path, link("f.deb", ""))
				}
			}))
			defer server.Close()
			p := placeAt(t, server.Listener.Addr().String(), "")
			listing := p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{Recursive: true})
			if got := strings.Join(backendtest.Paths(listing), " "); got != c.want {
				t.Errorf("listed %q, want %q", got, c.want)
			}
			mu.Lock()
			defer mu.Unlock()
			if got := strings.Join(slices.Compact(probed), " "); got != c.probed {
				t.Errorf("probed %q, want %q", got, c.probed)
			}
		})
	}
}

func TestProbesEndInAFolderOfManyFiles(t *testing.T) {
	for first, want := range map[string]int32{"file": 100, "pool": 152} {
		var probes atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/" {
				fmt.Fprintf(w, `<html><title>Index of /</title><pre><a href="%s">%[1]s</a>`, first)
				for i := range 150 {
					fmt.Fprintf(w, `<br><a href="f%d">f%[1]d</a>`, i)
				}
				fmt.Fprint(w, "</pre></html>")
				return
			}
			probes.Add(1)
			if r.URL.Path == "/pool" {
				http.Redirect(w, r, "/pool/", http.StatusMovedPermanently)
			}
		}))
		t.Cleanup(server.Close)
		p := placeAt(t, server.Listener.Addr().String(), "")
		paths := backendtest.Paths(p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{}))
		if len(paths) != 151 || probes.Load() != want {
			t.Errorf("%s first: %d entries and %d probes, want 151 and %d", first, len(paths), probes.Load(), want)
		}
	}
}
