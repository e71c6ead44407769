package web_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/walk"
)

func TestListingTellsIndexesFromPagesAndFiles(t *testing.T) {
	const page = "<html><title>Welcome</title></html>"
	index := func(names ...string) (links string) {
		for _, name := range names {
			links += `<a href="` + name + `">` + name + "</a>\n"
		}
		return "<html><title>Index of /</title><pre>" + links + "</pre></html>"
	}
	// A value that begins with a slash is a redirect.
	site := map[string]string{
		"/pub/": index("a", "mirrored/", "moved/"), "/pub/mirrored/": "/mirror/pub/mirrored/", "/mirror/pub/mirrored/": index("b"), "/pub/moved/": "/pub/",
		"/v1.2": "/v1.2/", "/v1.2/": page,
		"/app": page, "/app/": page,
		"/README": "text", "/README/": "/README",
		"/page.html": page,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body := site[r.URL.Path]; {
		case body == "":
			http.NotFound(w, r)
		case strings.HasPrefix(body, "/"):
			http.Redirect(w, r, body, http.StatusFound)
		default:
			_, _ = io.WriteString(w, body)
		}
	}))
	t.Cleanup(server.Close)
	p := placeAt(t, server.Listener.Addr().String(), "")
	backends := &backend.Resolver{}
	backends.Register(backendtest.Unguarded(p.Backend), "http")
	for path, want := range map[string]string{
		"pub": "a mirrored/b moved/!list.failed", "v1.2": "!list.failed", "app": "!list.failed", "README": "README", "page.html": "page.html",
	} {
		listing := walk.Place(t.Context(), backends, backend.At(p.Root.URL()+path), backend.ListOptions{Recursive: true})
		if got := strings.Join(backendtest.Paths(listing), " "); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestIndexWithPagesAndAMissingFolder(t *testing.T) {
	site := map[string]string{
		"/":        `<a href="a">a</a> <a href="?page=2">Next</a>`,
		"/?page=2": `<a href="closed/">closed/</a> <a href="z">z</a> <a href="?page=1">Previous</a>`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if links, ok := site[r.RequestURI]; ok {
			_, _ = io.WriteString(w, "<html><title>Index of /</title><pre>"+links+"</pre></html>")
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	p := placeAt(t, server.Listener.Addr().String(), "")
	listing := p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{Recursive: true})
	if got, want := strings.Join(backendtest.Paths(listing), " "), "a closed/!list.failed z"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFilesInTheIndexOfNexus(t *testing.T) {
	const (
		pages = "/nexus/service/rest/repository/browse/npm/"
		files = "/nexus/repository/npm/"
	)
	index := func(rows ...string) string {
		return `<html><title>Index of /</title><body class="htmlIndex"><table><tr><td>` +
			strings.Join(rows, "</td></tr><tr><td>") + "</td></tr></table></body></html>"
	}
	site := map[string]string{
		pages:                       index(`<a href="tool/">tool</a>`, `<a href="http://inner:8081`+files+`a%20b">a b</a>`),
		pages + "tool/":             index(`<a href="../">Parent Directory</a>`, `<a href="`+files+`tool/-/tool-1.tgz">tool-1.tgz</a>`),
		files + "a b":               "first",
		files + "tool/-/tool-1.tgz": "second",
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, ok := site[r.URL.Path]; ok {
			_, _ = io.WriteString(w, body)
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	p := placeAt(t, server.Listener.Addr().String(), "")
	listing := p.Backend.(backend.Lister).List(t.Context(), backend.At(server.URL+pages), backend.ListOptions{Recursive: true})
	if got, want := strings.Join(backendtest.Paths(listing), "|"), "a b|tool/tool-1.tgz"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for path, want := range map[string]string{"a%20b": "first", "tool/tool-1.tgz": "second", "tool/tool-2.tgz": ""} {
		var got []byte
		r, err := p.Backend.Open(t.Context(), backend.At(server.URL+pages+path).Request())
		if err == nil {
			got, err = io.ReadAll(r.Body)
			_ = r.Body.Close()
		}
		if string(got) != want || (want == "" && backend.AsError(err).Status != http.StatusNotFound) {
			t.Errorf("%s: got %q, %v", path, got, err)
		}
	}
}

func TestIndexWithoutClosingTags(t *testing.T) {
	const (
		head    = "<html><title>Index of /</title><body>"
		open    = head + `<pre><a href="a.deb">a.deb</a>` + "\n"
		footer  = open + "</pre><p>Run by the computing center."
		chunked = "Transfer-Encoding: chunked\r\n\r\n"
	)
	sized := func(page string, missing int) string {
		return fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(page)+missing, page)
	}
	chunk := func(page string) string { return fmt.Sprintf("%x\r\n%s\r\n", len(page), page) }
	var compressed bytes.Buffer
	z := gzip.NewWriter(&compressed)
	_, _ = io.WriteString(z, footer)
	_ = z.Close()
	gzipped := "Content-Encoding: gzip\r\n" + chunked + chunk(compressed.String())
	for name, c := range map[string]struct {
		// response follows the status line. The server then closes the connection.
		response         string
		strict, anyIndex bool
	}{
		"closed, without a length": {"\r\n" + footer + "</html>", true, true},
		"closed, with a length":    {sized(footer+"</html>", 0), true, true},
		"footer":                   {sized(footer, 0), false, true},
		"open list":                {sized(open, 0), false, true},
		"open README":              {sized(footer+"<pre>Read me</body></html>", 0), false, true},
		"last chunk":               {chunked + chunk(footer) + chunk(""), false, true},
		"compressed":               {gzipped + chunk(""), false, true},

		"no length":           {response: "\r\n" + footer},
		"no length, in list":  {response: "\r\n" + open},
		"less than announced": {response: sized(footer, 1)},
		"no last chunk":       {response: chunked + chunk(footer)},
		"within a chunk":      {response: chunked + "ffff\r\n" + footer},
		"cut and compressed":  {response: gzipped[:len(gzipped)-20]},
		"ends within a tag":   {response: sized(open+`<a href="b.d`, 0)},
		"only the header":     {response: sized(head+"<pre>", 0)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, _ := http.NewResponseController(w).Hijack()
				defer conn.Close()
				_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\n"+c.response)
			}))
			defer server.Close()
			lister := placeAt(t, server.Listener.Addr().String(), "").Backend.(backend.Lister)
			for anyIndex, accepted := range map[bool]bool{false: c.strict, true: c.anyIndex} {
				listing := lister.List(t.Context(), backend.At(server.URL+"/"), backend.ListOptions{AnyIndex: anyIndex})
				got := strings.Join(backendtest.Paths(listing), " ")
				if (accepted && got != "a.deb") || (!accepted && !strings.HasPrefix(got, "!")) {
					t.Errorf("AnyIndex %t: got %q, want the page accepted: %t", anyIndex, got, accepted)
				}
			}
		})
	}
}

func TestIndexThatRepeatsItself(t *testing.T) {
	for copies, want := range map[int]string{3: "a.txt b.txt", 6000: "!list.failed"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, "<html><title>Index of /</title><pre>%s</pre></html>", strings.Repeat(`<a href="a.txt">a.txt</a> <a href="b.txt">b.txt</a>`+"\n", copies))
		}))
		t.Cleanup(server.Close)
		p := placeAt(t, server.Listener.Addr().String(), "")
		listing := p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{})
		if got := strings.Join(backendtest.Paths(listing), " "); got != want {
			t.Errorf("%d copies of a link: got %q, want %q", copies, got, want)
		}
	}
}
