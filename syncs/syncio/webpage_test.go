package syncio_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

const maintenancePage = "<!DOCTYPE html><html><body>Back soon.</body></html>"

// site is a web server with one file.
type site struct {
	name, content string
	modified      time.Time
	// size is the listed size. Without one, the listing has no time either.
	size int
	// page, if not nil, responds in place of the file.
	page http.HandlerFunc
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path == "/" && s.size == 0:
		fmt.Fprintf(w, `<html><title>Index of /</title><body><ul><li><a href="%s">%[1]s</a></li></ul></body></html>`, s.name)
	case r.URL.Path == "/":
		fmt.Fprintf(w, `[{"name":%q,"type":"file","mtime":%q,"size":%d}]`, s.name, s.modified.UTC().Format(http.TimeFormat), s.size)
	case s.page != nil:
		s.page(w, r)
	default:
		http.ServeContent(w, r, "", s.modified, strings.NewReader(s.content))
	}
}

func (s *site) start(t *testing.T, destination string) *pair {
	p := newPair(t, "file", destination)
	p.spec.Template.Source.Place = place.Of("http://" + p.serve(s) + "/")
	return p
}

func TestWebPageNeverTakesThePlaceOfAFile(t *testing.T) {
	speedtest.Slow(t)
	old := time.Now().Add(-time.Hour)
	pages := map[string]http.HandlerFunc{
		"static": func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, "", old.Add(-time.Hour), strings.NewReader(maintenancePage))
		},
		"generated": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, maintenancePage)
			w.(http.Flusher).Flush()
		},
		"compressed": func(w http.ResponseWriter, _ *http.Request) {
			var packed bytes.Buffer
			z := gzip.NewWriter(&packed)
			fmt.Fprint(z, maintenancePage)
			_ = z.Close()
			w.Header().Set("Content-Type", "text/html")
			w.Header().Set("Content-Encoding", "gzip")
			_, _ = w.Write(packed.Bytes())
		},
	}
	for kind, page := range pages {
		for _, c := range []struct {
			name, destination string
			size              int
			copied            bool
			compare           plan.Comparison
		}{
			{name: "data.zip", destination: "file", size: 4, copied: true},
			{name: "data.zip", destination: "file", size: 4, copied: true, compare: plan.CompareChecksum},
			{name: "data.zip", destination: "file"},
			{name: "data.zip", destination: "file", size: plan.LargeFile + 1},
			{name: "data", destination: "file", size: 4},
			{name: "data", destination: "file", copied: true},
			{name: "data", destination: "s3", copied: true},
			{name: "data", destination: "ftp", copied: true},
		} {
			t.Run(fmt.Sprint(kind, c), func(t *testing.T) {
				s := &site{name: c.name, content: "good", modified: old, size: c.size}
				p := s.start(t, c.destination)
				p.spec.Compare = c.compare
				if c.copied {
					p.run(c.name + "=new")
				}
				before := p.to.files()
				s.modified = old.Add(time.Minute)
				s.page = page
				p.run(c.name + "=source.web_page")
				p.to.expect(before)
			})
		}
	}
}

func TestHTMLFileIsCopied(t *testing.T) {
	for name, size := range map[string]int{"page.html": 0, "page": 0, "report.xls": len(maintenancePage), "sample.dat": len(maintenancePage)} {
		s := &site{name: name, content: maintenancePage, modified: time.Now().Add(-time.Hour), size: size}
		p := s.start(t, "file")
		p.run(name + "=new")
		p.to.expect(map[string]string{name: maintenancePage})
		p.finish(p.plan(), syncio.Hooks{})
	}
}
