package autoindex

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
)

const (
	iisPage = `<html><head><title>files.example - /pub/</title></head><body><H1>files.example - /pub/</H1><hr>

<pre><A HREF="/">[To Parent Directory]</A><br><br> 3/9/2024  1:02 PM           12 <A HREF="/pub/a%20b.txt">a b.txt</A><br>` +
		`2024-03-09 13:02   1500000 <A HREF="/pub/big.iso">big.iso</A><br>` +
		`Saturday, March 9, 2024  1:02 PM        &lt;dir&gt; <A HREF="/pub/sub/">sub</A><br></pre><hr></body></html>`
	artifactoryPage = `<!DOCTYPE html>
<html>
<head><meta name="robots" content="noindex" />
<title>Index of releases/pub</title>
</head>
<body>
<h1>Index of releases/pub</h1>
<pre>Name     Last modified      Size</pre><hr/>
<pre><a href="../">../</a>
<a href="sub/">sub/</a>      09-Mar-2024 13:02    -
<a href="a%20b.txt">a b.txt</a>   09-Mar-2024 13:02  12 bytes
<a href="big.iso">big.iso</a>   09-Mar-2024 13:02  1.43 MB
</pre>
<hr/><address style="font-size:small;">Artifactory Online Server</address></body></html>`
	goPage = goHead + goStart + `<a href="a%20b.txt">a b.txt</a>` + "\n" + goEnd
)

func TestPagesWithOtherTitles(t *testing.T) {
	for page, want := range map[string]map[string]int64{
		iisPage:                            {"a b.txt": 12, "big.iso": 1_500_000, "sub/": -1},
		artifactoryPage:                    {"a b.txt": 12, "big.iso": -1, "sub/": -1},
		goPage:                             {"a b.txt": -1},
		strings.TrimPrefix(goPage, goHead): {"a b.txt": -1},
		goHead + goStart + goEnd:           {},
	} {
		if got, _, err := parse([]byte(page)); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, %v", page, got, err)
		}
		for cut := range len(page) {
			if _, _, err := parse([]byte(page[:cut])); err == nil {
				t.Fatalf("%q is accepted", page[:cut])
			}
		}
	}
}

func TestIndexOfGo(t *testing.T) {
	files := fstest.MapFS{"sub/f": {}}
	want := map[string]int64{"sub/": -1}
	for _, name := range []string{"a&amp;b", "a&copy", `c:d <e>?%41+ü#'"`, "line\nfeed", " space "} {
		files[name] = &fstest.MapFile{}
		want[name] = -1
	}
	response := httptest.NewRecorder()
	http.FileServerFS(files).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/", nil))
	if got, _, err := parse(response.Body.Bytes()); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestPagesOfUnknownServers(t *testing.T) {
	const files = `<ul><li><a href="a.txt">a.txt</a><li><a href="d/">d/</a></ul>`
	anyTitle := firstPage
	anyTitle.AnyTitle = true
	for page, want := range map[string]string{
		"<html><title>Files</title>" + files + "</html>":    "a.txt d",
		"<html><title>Home - /</title>" + files + "</html>": "a.txt d",
		files: "a.txt d",
		goStart + `<a href="a.txt">a.txt</a> 5 bytes` + goEnd: "a.txt",
		"<html><title>Files</title><ul></ul></html>":          "",
		`<html><a href="../">Up</a> No files.</html>`:         "",

		"<html><title>Files</title>" + files:                            "error",
		strings.TrimSuffix(files, "</ul>"):                              "error",
		"<html><title>Welcome</title><p>It works.</p></html>":           "error",
		`<html><ul><li><a href="us.html">About us</a></ul></html>`:      "error",
		`<html><div id="app"></div><script src="a.js"></script></html>`: "error",
		goStart + `<a href="us.html">About us</a>` + "\n" + goEnd:       "error",
	} {
		if got := outcome(page); got != "error" {
			t.Errorf("%s: got %q without the option", page, got)
		}
		if got := outcomeAt(anyTitle, page); got != want {
			t.Errorf("%s: got %q, want %q", page, got, want)
		}
	}
}

func TestApacheIgnoresBaseAndChaptersOfItsFiles(t *testing.T) {
	const (
		header = `<base href="https://www.example.org/site/"><a href="about.html">About</a>`
		readme = `<base href="/docs/"><p><a rel="next" href="chapter2.html">Chapter 2</a></p>`
	)
	fancy := string(read(t, "apache-fancy.html"))
	plain := string(read(t, "apache-plain.html"))
	for _, page := range []string{
		fancy,
		plain,
		string(read(t, "apache-table.html")),
		strings.Replace(plain, `<li><a href="/"> Parent Directory</a></li>`+"\n", "", 1),
		strings.ReplaceAll(fancy, `<a href="?C=`, `<span title="`),
	} {
		changed := strings.Replace(page, "<h1>", header+"<h1>", 1)
		changed = strings.Replace(changed, "</body>", readme+"</body>", 1)
		if got, want := outcome(changed), outcome(page); got != want || got == "error" {
			t.Errorf("%s: got %q, want %q", changed, got, want)
		}
	}
}

func TestIndexThatNexusHasCut(t *testing.T) {
	folder := &url.URL{Scheme: "http", Host: "example.com", Path: nexusPages + "raw/"}
	var rows strings.Builder
	for i := range silentLimit {
		fmt.Fprintf(&rows, `<tr><td><a href="/repository/raw/%d">%[1]d</a></td></tr>`, i)
	}
	page := strings.NewReader("<html><title>Index of /</title><table>" + rows.String() + "</table></html>")
	_, err := Parse(page, Source{URL: folder, Folder: folder, Number: 1}, func(backend.Info) error { return nil })
	if err == nil || !strings.Contains(err.Error(), "maxHtmlNodes") {
		t.Errorf("got %v", err)
	}
}

// endless repeats a text for ever.
type endless struct {
	text string
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.read%len(e.text):])
	e.read += n
	return n, nil
}

func TestEndlessPages(t *testing.T) {
	speedtest.Slow(t)
	const title = "<html><title>Index of /</title>"
	for _, c := range []struct{ start, repeated, want string }{
		{title, "<!--" + strings.Repeat("-x", 2000) + "-->", "without an entry"},
		{title + `<a href="`, "x", "larger than 1 MiB"},
		{`[{"name":"`, "x", "larger than 1 MiB"},
		{`[]`, " ", "larger than 1 MiB"},
		{goHead + goStart, "x", "larger than 1 MiB"},
	} {
		page := io.MultiReader(strings.NewReader(c.start), &endless{text: strings.Repeat(c.repeated, 1000)})
		_, err := Parse(page, firstPage, func(backend.Info) error { return nil })
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v", c.start, err)
		}
	}
}
