package manifest

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"godwit/internal/costtest"
)

func TestUnusedURLsInJSON(t *testing.T) {
	for text, warning := range map[string]string{
		`[{"url": "http://h/a", "download_url": "http://h/b"}]`:           `ignoring URLs in field "download_url"; select the URLs to download with --url-column`,
		`[{"url": "http://h/a", "assets": [{"url": "http://h/b"}]}]`:      `"assets.url"`,
		`[{"url": "http://h/a", "file": "http://h/b"}]`:                   `"file"`,
		`[{"url": "http://h/a", "s3_uri": "s3://b/c"}]`:                   `"s3_uri"`,
		`{"url": "http://h/a", "images": ["http://h/b", "http://h/c"]}`:   `"images"`,
		`{"files": ["http://h/a"], "urls": ["http://h/b"]}`:               `"urls"`,
		`{"files": ["http://h/a"], "extra": [{"link": "http:\/\/h\/b"}]}`: `"extra.link"`,
	} {
		checkList(t, text, "http://h/a", warning)
	}
	checkList(t, `[{"url": "http://h/a", "download_url": "http://m/a"}]`, "http://h/a|http://m/a", "only as a mirror")
	checkList(t, `[{"url": "http://h/a", "url": "http://h/b"}]`, "http://h/a, http://h/b")
	for _, text := range []string{
		`[{"url": "http://h/a", "note": "see http://h/b", "tags": ["x"], "download_url": null}]`,
		`[{"url": "http://h/a", "note": "half of \ud83d"}]`,
		`{"$schema": "http://h/s", "url": "http://h/", "files": ["http://h/a"]}`,
		`[{"url": "http:\/\/h\/a", "note": "\"]}{\\", "": {}}]`,
	} {
		checkList(t, text, "http://h/a")
	}
	checkOptions(t, Options{URLColumn: "url"}, `[{"url": "http://h/a", "download_url": "http://h/b"}]`, "http://h/a")
}

func TestOnlyObjectIsReadAlikeOnOneLine(t *testing.T) {
	const release = `{"url": "http://h/1", "assets": [{"url": "http://h/2", "download_url": "http://h/a"}]}`
	const dataSet = `{"help": "http://h/help", "result": {"name": "x", "url": "http://h/home", "resources": [` +
		`{"name": "A", "url": "http://h/a", "hash": "MD5HEX", "size": 7}, {"name": "B", "url": "http://h/b", "hash": "", "size": null}]}}`
	for text, want := range map[string]string{
		release: "error",
		dataSet: "error",
		`{"result": {"url": "http://h/a", "resources": []}}`:        "http://h/a",
		`{"url": "http://h/a", "tags": ["x"]}`:                      "http://h/a",
		`{"download_url": "http://h/a", "size": 7}`:                 "http://h/a 7",
		`{"links": ["http://h/a", "http://h/b"]}`:                   "http://h/a, http://h/b",
		`{"url": "http://h/a", "mirrors": [{"url": "http://m/a"}]}`: "http://h/a|http://m/a",
	} {
		var indented bytes.Buffer
		if err := json.Indent(&indented, []byte(text), "", "  "); err != nil {
			t.Fatal(err)
		}
		checkOptions(t, Options{}, text+"\n", want)
		checkOptions(t, Options{}, indented.String(), want)
	}
	if _, err := parse(release); err == nil || !strings.Contains(err.Error(), `--url-column "assets.download_url"`) {
		t.Errorf("got %v, want the field to choose", err)
	}
	checkOptions(t, Options{URLColumn: "assets.download_url"}, release, "http://h/a")
	checkOptions(t, Options{URLColumn: "result.resources.url"}, dataSet, "http://h/a md5:MD5HEX 7, http://h/b")
	checkOptions(t, Options{URLColumn: "url"}, release, "http://h/1")
	checkList(t, `{"data": [{"url": "http://h/a"}, {"url": "http://h/b"}]}`, "http://h/a, http://h/b")
}

func TestDataInAnEntryIsNotDecoded(t *testing.T) {
	for _, element := range []string{"1,", "[1.5,2],"} {
		text := []byte(`[{"url": "http://h/a", "points": [` + strings.Repeat(element, 1<<20/len(element)) + `0], "size": 7}]`)
		before := costtest.Allocated()
		list, err := Parse(text, Options{})
		costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 10_000, Bytes: 2 << 20})
		if got := summary(list.Entries); err != nil || got != "http://h/a 7" {
			t.Errorf("with an array of %s got %s, %v", element, got, err)
		}
	}
}

func FuzzJSONValues(f *testing.F) {
	f.Add(`[1, "a\"]", {"b": [null, {}], "c": -1e3}, [], true]`)
	f.Fuzz(func(t *testing.T, text string) {
		var want []json.RawMessage
		if json.Unmarshal([]byte(text), &want) != nil || want == nil {
			return
		}
		for element := range elementsOf(bytes.TrimSpace([]byte(text))) {
			if len(want) == 0 || !bytes.Equal(element, want[0]) {
				t.Fatalf("%q: got the element %q, want the first of %q", text, element, want)
			}
			want = want[1:]
		}
		if len(want) > 0 {
			t.Fatalf("%q: the elements %q are missing", text, want)
		}
	})
}
