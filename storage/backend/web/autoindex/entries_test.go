package autoindex

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"godwit/storage/backend"
)

// outcome returns the names on a page and its link to the next page, or "error".
func outcome(page string) string { return outcomeAt(firstPage, page) }

func outcomeAt(at Source, page string) string {
	var found []string
	next, err := Parse(strings.NewReader(page), at, func(entry backend.Info) error {
		found = append(found, entry.Path)
		return nil
	})
	if err != nil {
		return "error"
	}
	slices.Sort(found)
	return strings.TrimSpace(strings.Join(slices.Compact(found), " ") + " " + strings.TrimPrefix(next, "http://example.com"))
}

func TestNoEntryIsDroppedSilently(t *testing.T) {
	row := func(href, text string) string { return `<tr><td><a href="` + href + `">` + text + "</a></td></tr>" }
	table := func(rows ...string) string { return "<table>" + strings.Join(rows, "") + "</table>" }
	up := row("../", "Parent Directory")
	a := row("a", "a")
	for body, want := range map[string]string{
		// Entries outside of lists.
		`<p><a href="../">Up</a></p><p><a href="a">a</a></p><div><a href="b/">Open</a></div>`: "a b",
		table(up, row("d/", "d/")) + `<div><a href="a">a</a></div>`:                           "a d",
		`<a href="a">a</a> 1 KB<br>Jan 2 <a href="b">b</a>, see <a href="c">the notes</a>`:    "a b",
		`</html><p><a href="a">a</a></p><!--`:                                                 "error",

		// Links to other places.
		table(up, row("/repository/raw/a", "a")):                                     "error",
		table(row("d/", "d"), row("/repository/raw/a", "a")):                         "error",
		table(row("http://cdn.example/x/long-name", "long-..&gt;")):                  "error",
		table(a, row("/blobs/1f", "b.zip")):                                          "error",
		table(a, row("get.php?name=b.zip", "b.zip")):                                 "error",
		table(a, row("?dir=d", "d/")):                                                "error",
		table(up, a) + table(row("?sort=name", "Name"), row("/blobs/b", "b")):        "error",
		table(a, row("d/b", "b")):                                                    "error",
		table(a, row("c:d", "c:d")):                                                  "error",
		`<p><a href="/files/a">a</a></p>`:                                            "error",
		table(up) + `<div><a href="/files/a">a</a> 2024-01-02 03:04</div>`:           "error",
		`<base href="/files/">` + table(a):                                           "error",
		`<base href="/">` + table(row("pub/a", "a")):                                 "a",
		`<table id="files"></table><script src="list.js"></script>`:                  "error",
		table(up) + `<script src="theme.js"></script>`:                               "",
		table(up, row("https://inner:8080/pub/a", "a"), row("/srv/data/d/", "d/")):   "a d",
		table(row("/srv/", "Parent Directory"), row("http://inner/srv/data/a", "a")): "a",

		// Pages.
		table(a) + `<a href="?after=a">Next <span>»</span></a>`:          "a /pub/?after=a",
		table(a) + `<a href="?p=1">1</a> <a href="?p=2">2</a>`:           "a /pub/?p=2",
		table(a, row("page2.html", "Next page")):                         "a /pub/page2.html",
		`<link rel="next" href="/more/">` + table(a):                     "a /more/",
		table(a, row("next/", "next/"), row("2", "2"), row("#", "Next")): "2 a next",
	} {
		if got := outcome("<html><title>Index of /srv/data</title>" + body + "</html>"); got != want {
			t.Errorf("%s: got %q, want %q", body, got, want)
		}
	}
}

func TestFolderWithSlashOnlyInItsText(t *testing.T) {
	got, _, err := parse(index(`<a href="d">d/</a>`))
	if _, isDir := got["d/"]; err != nil || !isDir {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestLargeIndexWithoutList(t *testing.T) {
	const files = 5000
	var page strings.Builder
	for i := range files {
		fmt.Fprintf(&page, `<p><a href="f%d">f%[1]d</a></p>`, i)
	}
	if got := strings.Fields(outcome("<html><title>Index of /</title>" + page.String() + "</html>")); len(got) != files {
		t.Errorf("got %d entries", len(got))
	}
}

func TestHeadersAndFootersAreNoEntries(t *testing.T) {
	const extra = `<nav><a href="/">Home</a> <a href="/docs/">docs</a></nav>
		<ul><li><a href="https://git.example/x/tool">tool</a><li><a href="/other/KEYS.txt">KEYS.txt</a><li><a href="/docs/2.html">Next</a></ul>
		<p>See <a href="INSTALL">INSTALL</a> and <a href="../FAQ.txt">FAQ.txt</a>.</p><p><a href="notes.html">Release notes</a></p>
		<address>Server at <a href="mailto:a@example.com">example.com</a> Port 80</address><script src="theme.js"></script>`
	for name := range captured {
		page := string(read(t, name))
		if !strings.HasSuffix(name, ".html") {
			continue
		}
		for place, changed := range map[string]string{
			"header":          strings.Replace(page, "<h1>", extra+"<h1>", 1),
			"footer":          strings.Replace(page, "</html>", extra+"</html>", 1),
			"appended footer": page + extra,
		} {
			if got, want := outcome(changed), outcome(page); got != want || changed == page {
				t.Errorf("%s with a %s: got %q, want %q", name, place, got, want)
			}
		}
	}
	description := `<pre><a href="a">a</a> 2024-01-02 03:04  5  Signed: <a href="/keys/a.asc">a.asc</a></pre>`
	if got := outcome("<html><title>Index of /</title>" + description + "</html>"); got != "a" {
		t.Errorf("with a description: got %q", got)
	}
}

func TestMenuAndChaptersOfApacheReadme(t *testing.T) {
	const (
		menu    = `<ul><li><a href="../">Up</a><li><a href="https://www.example.org/about.html">about.html</a></ul>`
		chapter = `<link rel="next" href="intro.html"><p><a rel="next" href="https://docs.example/2.html">Next</a></p>
			<p><a href="gone.txt">gone.txt</a></p><ul><li><a href="/old/v1.zip">v1.zip</a> 2020-01-02 03:04</ul>`
	)
	for name, extra := range map[string]string{"apache-plain.html": menu, "apache-fancy.html": menu + chapter, "apache-table.html": menu + chapter} {
		page := string(read(t, name))
		for _, before := range []string{"<h1>", "</body>"} {
			changed := strings.Replace(page, before, extra+before, 1)
			if got, want := outcome(changed), outcome(page); got != want || changed == page {
				t.Errorf("%s with a file before %s: got %q, want %q", name, before, got, want)
			}
		}
		paged := strings.Replace(page, "</body>", `<a rel="next" href="?page=2">Next</a></body>`, 1)
		if got := outcome(paged); !strings.HasSuffix(got, " /pub/?page=2") {
			t.Errorf("%s with a second page: got %q", name, got)
		}
	}
}
