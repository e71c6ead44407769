package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"godwit/transfer/errcode"
)

const firstPage = "https://h/api/list?q=1"

// readTwoPages reads a list whose first page is text, with A in place of its entries. It returns the URL of the second
// page, which is empty, or the code of the error.
func readTwoPages(text, link string) (second string) {
	_, err := ReadPages(firstPage, 1<<20, func(url string) (Page, error) {
		if url == firstPage {
			return Page{Text: []byte(strings.ReplaceAll(text, ": A", `: [{"url": "https://h/a"}]`)), URL: "https://h/api/list", NextLink: link}, nil
		}
		second = url
		return Page{Text: []byte("[]"), URL: url}, nil
	})
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return string(e.Code)
	}
	return second
}

func TestNextPage(t *testing.T) {
	const second, fails = "https://h/api/list?page=2", "list.failed"
	for name, c := range map[string]struct{ text, link, want string }{
		"GitHub":         {`{"total_count": 9, "artifacts": A}`, second, second},
		"GitLab":         {`[]`, "?page=2", second},
		"text":           {"https://h/a\n", "/api/list?page=2", second},
		"Zenodo":         {`{"hits": {"hits": A, "total": 9}, "links": {"self": "https://h/1", "next": "` + second + `"}}`, "", second},
		"CKAN datastore": {`{"result": {"records": A, "total": 9, "_links": {"next": "/api/list?page=2"}}}`, "", second},
		"STAC":           {`{"features": A, "links": [{"rel": "root", "href": "/"}, {"rel": "next", "href": "` + second + `"}]}`, "", second},
		"OData":          {`{"value": A, "@odata.nextLink": "list?page=2"}`, "", second},
		"OData 2":        {`{"d": {"results": A, "__next": "` + second + `"}}`, "", second},
		"JSON:API":       {`{"data": A, "links": {"prev": null, "next": {"href": "` + second + `"}}}`, "", second},
		"HAL":            {`{"_embedded": {"files": A}, "_links": {"next": {"href": "/api/list?page=2{&sort}"}}}`, "", second},
		"Django":         {`{"count": 9, "next": "http://h/api/list?page=2", "previous": null, "results": A}`, "", second},
		"Laravel":        {`{"data": A, "next_page_url": "https:\/\/h\/api\/list?page=2"}`, "", second},
		"Nexus":          {`{"items": A, "continuationToken": "a+b"}`, "", "https://h/api/list?continuationToken=a%2Bb&q=1"},
		"Google":         {`{"items": [], "nextPageToken": "t"}`, "", "https://h/api/list?pageToken=t&q=1"},

		"Dataverse search": {`{"data": {"total_count": 9, "start": 0, "items": A}}`, "", fails},
		"Dataverse files":  {`{"status": "OK", "totalCount": 9, "data": A}`, "", fails},
		"CKAN search":      {`{"help": "https://h/help", "result": {"count": 9, "results": A}}`, "", fails},
		"STAC with POST":   {`{"features": A, "links": [{"rel": "next", "href": "/search", "method": "POST", "body": {}}]}`, "", fails},
		"flag":             {`{"data": A, "has_more": true}`, "", fails},
		"cursor":           {`{"files": A, "response_metadata": {"next_cursor": "dXNl"}}`, "", fails},
		"page number":      {`{"files": A, "pagination": {"next": 2}}`, "", fails},
		"page count":       {`{"files": A, "page": 1, "total_pages": 2}`, "", fails},
		"loop":             {`[]`, firstPage, fails},
		"local file":       {`{"files": A, "next": "file:///list"}`, "", fails},
		"bucket":           {`[]`, "s3://bucket/list", fails},

		"last page":       {`{"count": 9, "limit": 8, "next": null, "previous": "https://h/1", "results": A}`, "", ""},
		"no token":        {`{"items": A, "continuationToken": null, "next_cursor": "", "has_more": false}`, "", ""},
		"all entries":     {`{"total_count": 1, "items": A}`, "", ""},
		"last offset":     {`{"total": 9, "offset": 8, "items": A}`, "", ""},
		"last number":     {`{"files": A, "total": 9, "page": 2, "total_pages": 2}`, "", ""},
		"past the end":    {`{"result": {"fields": A, "records": [], "offset": 9, "total": 9, "_links": {"next": "/more"}}}`, "", ""},
		"total bytes":     {`{"files": A, "total": 12345, "count": 7}`, "", ""},
		"next version":    {`{"files": A, "previous": "1.0", "next": "2.0"}`, "", ""},
		"next date":       {`{"files": A, "next": "01/02/2027", "next_update": "https://h/calendar"}`, "", ""},
		"next release":    {`{"files": A, "next": {"version": "2", "url": "https://h/2.zip"}}`, "", ""},
		"channels":        {`{"files": A, "channels": {"next": "https://h/next.json"}}`, "", ""},
		"inside an entry": {`{"files": [{"url": "https://h/a", "next": "https://h/b", "has_more": true}]}`, "", ""},
		"only entry":      {`{"url": "https://h/a", "next": "https://h/b"}`, "", ""},
		"JSON Lines":      {`{"files": A, "next": "/2"}` + "\n" + `{"files": A}`, "", ""},
		"STAC item":       {`{"type": "Feature", "bbox": [1, 2], "links": [{"rel": "next", "href": "./2.json"}]}`, "", ""},
		"other relations": {`{"files": A, "links": [{"rel": "self", "href": "/1"}, {"rel": "prev", "href": "/0"}]}`, "", ""},
	} {
		if got := readTwoPages(c.text, c.link); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPagesAreBounded(t *testing.T) {
	for limit, want := range map[int]errcode.Code{100: errcode.TooLarge, 1 << 20: errcode.ListFailed} {
		n := 0
		_, err := ReadPages(firstPage, limit, func(url string) (Page, error) {
			n++
			return Page{Text: []byte("[]"), URL: url, NextLink: fmt.Sprint("?", n)}, nil
		})
		if !errcode.Has(err, want) || n > maxPages {
			t.Errorf("with a limit of %d bytes: %v after %d pages, want %s", limit, err, n, want)
		}
	}
}

func TestParsePages(t *testing.T) {
	for _, c := range []struct {
		column string
		pages  []string
		lines  string
	}{
		{"", []string{`{"items": ["http://h/a"], "continuationToken": "MD5HEX"}`, `{"items": ["http://h/b"]}`}, ""},
		{"", []string{`{"value": [{"url": "http://h/a"}], "@odata.nextLink": "http://h/2"}`, `{"value": [{"url": "http://h/b"}]}`, `{"value": []}`}, ""},
		{"", []string{`{"results": [{"url": "http://h/a"}], "next_url": "http://h/2"}`, `{"results": [{"url": "http://h/b"}], "previous": "http://h/1"}`}, ""},
		{"data.link", []string{`{"data": [{"link": "http://h/a"}]}`, `{"data": [{"link": "http://h/b"}]}`}, ""},
		{"", []string{"url\nhttp://h/a\n", "url\nhttp://h/b\n"}, "2 4"},
	} {
		var pages [][]byte
		for _, text := range c.pages {
			pages = append(pages, []byte(expand(text)))
		}
		list, err := ParsePages(pages, Options{URLColumn: c.column})
		if err != nil || summary(list.Entries) != "http://h/a, http://h/b" || list.Warnings != nil {
			t.Fatalf("%q: got %+v, %v", c.pages, list, err)
		}
		if got := fmt.Sprint(list.Entries[0].Line, list.Entries[1].Line); got != cmp.Or(c.lines, "1 2") {
			t.Errorf("%q: the lines are %s", c.pages, got)
		}
	}
	checkList(t, `{"items": ["http://h/a"], "continuationToken": "MD5HEX"}`, "http://h/a", "only one page")
}

func FuzzNextPage(f *testing.F) {
	f.Add(`{"data": A, "links": {"next": {"href": "?2"}}, "total_count": 2}`, "")
	f.Add(`{"items": A, "links": [{"rel": "next"}, 1, "rel"], "continuationToken": "t"}`, "//other")
	f.Fuzz(func(t *testing.T, text, link string) {
		if got := readTwoPages(text, link); !isWeb(got) && strings.Contains(got, ":") {
			t.Fatalf("%q with the link %q leads to %q", text, link, got)
		}
	})
}
