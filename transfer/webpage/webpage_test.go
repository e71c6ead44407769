package webpage

import (
	"cmp"
	"strings"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	page    = "<!DOCTYPE html><html><title>Sign in</title></html>"
	archive = "PK\x03\x04\x14\x00"
	table   = "id,text\n1,<html>\n"
)

func TestJudge(t *testing.T) {
	file := func(head string) Previous { return Previous{Exists: true, Content: Content{Head: []byte(head)}} }
	for _, c := range []struct {
		name string
		// The defaults are a page with the type text/html, stored under the name of its source.
		source, dest, contentType, body, accept, sha256 string
		previous                                        Previous
		want                                            Result
	}{
		{name: "first download", source: "a.zip?sig=1", want: Refuse},
		{name: "name of the destination", source: "get.php", dest: "a.CSV", want: Refuse},
		{name: "name of the source", source: "a.tar.gz", dest: "out", want: Refuse},
		{name: "query of a download", source: "uc?export=download&id=7", want: Refuse},
		{name: "declared type", source: "api", accept: "application/json", want: Refuse},
		{name: "Accept of a browser", source: "a.zip", accept: "text/html,application/xml;q=0.9,*/*;q=0.8", want: Refuse},
		{name: "XHTML", source: "a.zip", contentType: "application/xhtml+xml", body: `<?xml version="1.0"?> <html xmlns="x">`, want: Refuse},
		{name: "generic type", source: "a.zip", contentType: "application/octet-stream", body: "\xef\xbb\xbf\n<!-- x --><HTML>", want: Refuse},
		{name: "fragment", source: "a.zip", body: `<meta http-equiv="refresh">`, want: Refuse},
		{name: "UTF-16", source: "a.zip", body: "\xff\xfe<\x00h\x00t\x00m\x00l\x00>\x00", want: Refuse},
		{name: "long prolog", source: "a.zip", body: strings.Repeat("\n", HeadSize), want: Refuse},
		{name: "empty file", source: "a.zip", previous: file(""), want: Refuse},
		{name: "last record", source: "export", previous: Previous{Content: Content{Type: "text/csv"}}, want: Refuse},

		{name: "good file", source: "a.zip", previous: file(archive), want: Refuse},
		{name: "good file without a name", source: "export", previous: file(table), want: Refuse},
		{name: "archive behind the name of a page", source: "get.html", dest: "out", previous: file(archive), want: Refuse},
		{name: "unreadable file", source: "a.zip", previous: Previous{Exists: true}, want: Refuse},

		{name: "page", source: "index.html", previous: file("placeholder")},
		{name: "page saved as text", source: "index.html", dest: "a.txt", previous: file("placeholder")},
		{name: "saved as a page", source: "wiki/File:a.jpg", dest: "a.html"},
		{name: "no extension", source: "about"},
		{name: "script", source: "a.aspx"},
		{name: "dot in the name", source: "abs/2301.07041"},
		{name: "page replaces page", source: "a.zip", previous: file("<div>old</div>"), want: Refuse},
		{name: "page replaces page without an extension", source: "about", previous: file("<div>old</div>")},
		{name: "mislabeled archive", source: "a.zip", body: archive, previous: file(archive)},
		{name: "mislabeled table", source: "a.csv", body: table, previous: file(table)},
		{name: "mislabeled XML", source: "a.xml", body: `<?xml version="1.0"?><table>`, previous: file(table)},
		{name: "empty response", source: "a.csv", body: " "},
		{name: "table in HTML", source: "a.xls", contentType: "application/vnd.ms-excel"},
		{name: "template", source: "a.txt", contentType: "text/plain"},
		{name: "text that starts with a tag", source: "a.dat", contentType: "text/plain", body: "<p align=center>"},
		{name: "checksum", source: "a.zip", sha256: "1", previous: file(archive)},
		{name: "page that was compressed", source: "a.html.gz"},
		{name: "page wanted", source: "a.zip", accept: "text/html", previous: file(archive)},
	} {
		spec := &request.Spec{Source: place.EndAt("https://example.com/" + c.source), Destination: place.EndAt("file:///" + cmp.Or(c.dest, c.source)), SHA256: c.sha256}
		bare, _, _ := strings.Cut(spec.Destination.URL(), "?")
		spec.Destination.Place = place.Of(bare)
		if c.accept != "" {
			spec.Source.Headers = []place.Header{{Name: "Accept", Value: c.accept}}
		}
		response := Content{Type: cmp.Or(c.contentType, "text/html; charset=utf-8"), Head: []byte(cmp.Or(c.body, page))}
		got, err := Judge(spec, response, &c.previous)
		if got != c.want || (err == nil) != (got == Accept) || (err != nil && (err.Code != errcode.WebPage || !strings.Contains(err.Message, "HTML"))) {
			t.Errorf("%s: verdict %d, %v; want %d", c.name, got, err, c.want)
		}
	}
}

func TestPageOfAListingOrMove(t *testing.T) {
	const index = "<html><title>Index of /pub/</title></html>"
	dated := []place.Header{{Name: "Last-Modified", Value: "Mon, 01 Jan 2024 00:00:00 GMT"}}
	for name, c := range map[string]struct {
		source, final, body string
		headers             []place.Header
		listing             Listing
		move                bool
		want                Result
	}{
		"index":               {source: "pub", final: "pub/", body: index},
		"moved index":         {source: "pub", final: "pub/", body: index, move: true, want: Refuse},
		"listed index":        {source: "pub", final: "pub/", body: index, listing: Listed, want: Refuse},
		"listed template":     {source: "a.tmpl", final: "a.tmpl", headers: dated, listing: Listed},
		"generated page":      {source: "a.tmpl", final: "a.tmpl", listing: Listed, want: Refuse},
		"listed and diverted": {source: "a.tmpl", final: "welcome", headers: dated, listing: Listed, want: Refuse},
		"listing that fits":   {source: "a.tmpl", final: "welcome", listing: ListedAlike},
	} {
		spec := &request.Spec{Source: place.EndAt("http://h/" + c.source), Destination: place.EndAt("file:///" + c.source), RemoveSource: c.move}
		shown := content.Response{ActualURL: "http://h/" + c.final, Headers: c.headers}
		response := Content{Type: "text/html", Head: []byte(cmp.Or(c.body, page)), Listing: c.listing, Redacted: shown}
		if got, err := Judge(spec, response, &Previous{}); got != c.want {
			t.Errorf("%s: result %d, %v; want %d", name, got, err, c.want)
		}
	}
}

func TestRefusalNamesAPortal(t *testing.T) {
	spec := &request.Spec{Source: place.EndAt("http://h/a.iso"), Destination: place.EndAt("file:///a.iso")}
	_, err := Judge(spec, Content{Type: "text/html", Head: []byte(page)}, &Previous{})
	if err == nil || !strings.Contains(err.Message, "portal") {
		t.Errorf("the refusal is %v", err)
	}
}

func TestMessageKeepsABinaryCopy(t *testing.T) {
	spec := &request.Spec{Source: place.EndAt("https://example.com/latest"), Destination: place.EndAt("file:///latest")}
	for _, c := range []struct {
		previous, body string
		want           Result
	}{
		{archive, `{"error": "quota exceeded"}`, Refuse},
		{archive, `{"rows": [], "error": null}`, Accept},
		{`{"error": null}`, `{"error": "quota exceeded"}`, Accept},
		{"", `{"error": "quota exceeded"}`, Accept},
	} {
		response := Content{Type: "application/json", Head: []byte(c.body), Size: int64(len(c.body))}
		got, _ := Judge(spec, response, nil)
		if got == NeedsPrevious {
			got, _ = Judge(spec, response, &Previous{Exists: true, Content: Content{Head: []byte(c.previous)}})
		}
		if got != c.want {
			t.Errorf("%+v: verdict %d", c, got)
		}
	}
}

func TestGeneratedArchiveIsNoMessage(t *testing.T) {
	const expired = `{"error": "token expired"}`
	rows := []byte("[" + strings.Repeat(`{"id": 1, "error": null},`, 100))
	for name, c := range map[string]struct {
		dest     string
		response Content
		want     Result
	}{
		"without a size":           {"a.json.gz", Content{Head: rows, Size: -1}, Accept},
		"first chunk":              {"a.json.gz", Content{Head: []byte(`[{"id": 1},`), Size: -1}, Accept},
		"compressed":               {"a.json.gz", Content{Head: rows, Size: 90, Encoded: true}, Accept},
		"JSON named as a table":    {"a.csv", Content{Head: []byte(`[{"id": 1}]`), Size: 11}, Accept},
		"JSON about errors":        {"a.json", Content{Head: []byte(expired), Size: 26}, Accept},
		"complaint without a size": {"a.json.gz", Content{Head: []byte(expired), Size: -1}, Refuse},
		"compressed complaint":     {"a.tar.gz", Content{Head: []byte(expired), Size: 40, Encoded: true}, Refuse},
		"message for a table":      {"a.csv", Content{Type: "text/plain", Head: []byte("Error: quota exceeded"), Size: 21}, Refuse},
		"table of errors":          {"a.csv", Content{Type: "text/plain", Head: []byte("error,count\ndenied,3\n"), Size: 21}, Accept},
		"complaint for a table":    {"a.csv", Content{Head: []byte(expired), Size: 26}, Refuse},
	} {
		spec := &request.Spec{Source: place.EndAt("https://example.com/export"), Destination: place.EndAt("file:///" + c.dest)}
		c.response.Type = cmp.Or(c.response.Type, "application/json")
		if got, err := Judge(spec, c.response, &Previous{}); got != c.want {
			t.Errorf("%s: verdict %d, %v; want %d", name, got, err, c.want)
		}
	}
}

// Whether content is a document does not depend on how its first bytes are split into reads.
func FuzzDecided(f *testing.F) {
	for _, seed := range []string{page, archive, table, "\xef\xbb\xbf <!-- <a> --> <html>", "\xfe\xff\x00<\x00h\x00e\x00a\x00d\x00>", "<!doctype\n                html>"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, head []byte) {
		head = head[:min(len(head), 256)]
		for n := range head {
			if Decided(head[:n]) && isHTML(head[:n], false) != isHTML(head, false) {
				t.Fatalf("%q is decided, but %q has another verdict", head[:n], head)
			}
		}
	})
}
