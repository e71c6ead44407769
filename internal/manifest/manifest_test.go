package manifest

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	utf16le "unicode/utf16"
	"unicode/utf8"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// parse reads a list as it was saved.
func parse(saved string) ([]Entry, error) {
	list, err := Parse([]byte(saved), Options{MaxBytes: 1 << 10})
	return list.Entries, err
}

func TestParse(t *testing.T) {
	got, err := parse(strings.Join([]string{
		"# a comment", "", "http://h/a", "http://h/b\tb.bin\r", "http://h/c\thttps://m/c\tdir/",
		"http://h/d", "  out=e.bin", "\tdir=/srv", "  checksum=sha-256=" + sha256Sum.Digits, "  header=A: 1", "  header=B: 2",
	}, "\n"))
	want := []Entry{
		{Line: 3, URL: "http://h/a"},
		{Line: 4, URL: "http://h/b", Dest: "b.bin"},
		{Line: 5, URL: "http://h/c", Mirrors: []string{"https://m/c"}, Dest: "dir/"},
		{Line: 6, URL: "http://h/d", Dest: "e.bin", Dir: "/srv", Checksums: content.Checksums{sha256Sum}, Headers: []string{"A: 1", "B: 2"}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("parse = %+v, %v; want %+v, nil", got, err, want)
	}
}

// utf16 is text as PowerShell writes it, with the byte order mark of a little-endian
// file or, on request, without.
func utf16(text string, mark bool) string {
	var b strings.Builder
	if mark {
		b.WriteString("\xFF\xFE")
	}
	for _, unit := range utf16le.Encode([]rune(text)) {
		b.WriteByte(byte(unit))
		b.WriteByte(byte(unit >> 8))
	}
	return b.String()
}

// A list has the same entries no matter how it was saved.
func TestParseAsPeopleSaveLists(t *testing.T) {
	const plain = "http://h/a?x=1,2;3\nhttp://h/b\n"
	table := "http://h/a?x=1,2;3\ta.bin\nhttp://h/b\tb.bin\n"
	for name, text := range map[string]string{
		"plain": plain, "mark": "\uFEFF" + plain, "windows": strings.ReplaceAll(plain, "\n", "\r\n"), "old mac": strings.ReplaceAll(plain, "\n", "\r"),
		"utf-16":   utf16(plain, true),
		"indented": "    http://h/a?x=1,2;3\n\thttp://h/b", "no-break spaces": "\u00A0http://h/a?x=1,2;3\u00A0\n\u00A0\nhttp://h/b\u200B",
		"quotes": "\"http://h/a?x=1,2;3\"\n'http://h/b'\n", "brackets": "<http://h/a?x=1,2;3>\n“http://h/b”",
		"heading": "URL\n" + plain,
		"table":   table, "table with heading": "Link\tFile name\n" + table, "trailing tabs": strings.ReplaceAll(table, "\n", "\t\t\n") + "\t\t\n",
		"commas":     "url,name,size\n\"http://h/a?x=1,2;3\",a.bin,17\nhttp://h/b,b.bin,9\n,,\n",
		"semicolons": "sep=;\r\nName;URL\r\na.bin;\"http://h/a?x=1,2;3\"\r\nb.bin;http://h/b\r\n",
		"title":      "Images to fetch,,\n,,\nURL,Name,\n\"http://h/a?x=1,2;3\",a.bin,\nhttp://h/b,b.bin,\n",
		"all quoted": "\"http://h/a?x=1,2;3\",\"a.bin\"\n\"http://h/b\",\"b.bin\"\n",
	} {
		got, err := parse(text)
		if err != nil || len(got) != 2 || got[0].URL != "http://h/a?x=1,2;3" || got[1].URL != "http://h/b" {
			t.Errorf("%s: parse = %+v, %v; want the two URLs http://h/a?x=1,2;3 and http://h/b", name, got, err)
			continue
		}
		if named := strings.Contains(text, "a.bin"); (named && (got[0].Dest != "a.bin" || got[1].Dest != "b.bin")) || (!named && got[0].Dest != "") {
			t.Errorf("%s: destinations of %+v", name, got)
		}
	}
}

func TestParseDocuments(t *testing.T) {
	plain := []Entry{{Line: 1, URL: "http://h/a"}, {Line: 2, URL: "http://h/b?x=1&y"}}
	for text, want := range map[string][]Entry{
		`["http://h/a", "http://h/b?x=1&y"]`: plain,
		`<?xml version="1.0"?><prefetchUris><uri>http://h/a</uri><uri> http://h/b?x=1&amp;y </uri></prefetchUris>`: plain,
		`<PrefetchUris><uri>http://h/a</uri><uri>http://h/b?x=1&amp;y</uri></PrefetchUris>`:                        plain,
		`{"version": 3, "files": [{"url": "http://h/a", "name": "../x", "sha256": "` + sha256Sum.Digits + `", "size": 7, "mirrors": ["http://m/a"]}]}`: {
			{Line: 1, URL: "http://h/a", Dest: place.SafeName("../x"), Checksums: content.Checksums{sha256Sum}, Size: 7, Mirrors: []string{"http://m/a"}},
		},
		`[]`: nil,
	} {
		if got, err := parse(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("parse(%q) = %+v, %v; want %+v, nil", text, got, err, want)
		}
	}
	for _, text := range []string{`["http://h/a"`, `{"links": []}`, `[{"name": "a"}]`, `[17]`, `<prefetchUris><uri>http://h/a</prefetchUris>`, `<prefetchUris><uri>a</uri></prefetchUris>`} {
		if got, err := parse(text); err == nil {
			t.Errorf("parse(%q) = %+v, nil; want an error", text, got)
		}
	}
}

func TestParseNamesTheLineOnly(t *testing.T) {
	for text, want := range map[string]string{
		"  out=x":                          "line 1: ",
		"http://h/a\n  sesame":             "line 2: ",
		"http://h/a\n\n  split=sesame":     "line 3: ",
		"http://h/a\tb\tsesame":            "line 1: ",
		utf16("http://h/sesame\n", false):  "file is UTF-16 without a byte order mark",
		"\n[\n{\"sesame\": sesame}]":       "cannot parse JSON: invalid syntax on line 3",
		"[\n\"http://h/sesame":             "cannot parse JSON: invalid syntax on line 2",
		"http://h/a\nhttp://h/sesam\xe9\n": "line 2 is not UTF-8",
	} {
		_, err := parse(text)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf(`parse(%.20q): error %v, want one that begins with %q and does not contain "sesame"`, text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("http://h/a\tb\n  out=c\n")
	f.Add("\t\n\t=\n")
	f.Add(`["http://h/a", {"url": "http://h/b", "name": "b"}]`)
	f.Add("<prefetchUris><uri>http://h/a</uri></prefetchUris>")
	f.Add(expand("a_url,a_md5,size,hash type\nhttp://h/a;http://h/b,MD5HEX;MD5HEX,1;2,md5\n"))
	f.Add(expand(`[{"url": "http://h/a#md5=MD5HEX", "hashes": [{"alg": "SHA-256", "content": "SHA256B64"}]}]`))
	f.Add(expand(`<metalink><file name="a"><hash type="md5">MD5HEX</hash><url>ftp://h/a</url></file></metalink>`))
	f.Add(expand(`{"a_url": ["http://h/a", "http://h/b"], "a_md5": ["MD5HEX"], "f": [{"url": "http://h/c"}]}` + "\n{NaN}"))
	f.Add("id,a,b\n1,http://h/a,s3://b/c\n")
	f.Add("http://h/a - data/a%25")
	f.Add(expand("MD5HEX *a b\nSHA256 (c) = SHA256HEX"))
	f.Fuzz(func(t *testing.T, text string) {
		narrowed, _ := Parse([]byte(text), Options{Base: "http://h/", URLColumn: "a_url", SkipInvalid: true})
		relative, _ := Parse([]byte(text), Options{Base: "http://h/", SkipInvalid: true})
		for _, e := range append(narrowed.Entries, relative.Entries...) {
			if e.URL == "" || e.Line < 1 {
				t.Fatalf("with a base, %q has the entry %+v, want a URL and a line number", text, e)
			}
		}
		read, err := Read(strings.NewReader(text), 0, 1<<20, nil)
		if utf8.ValidString(text) && !strings.Contains(text, "\x00") && (err != nil || string(read) != text) {
			t.Fatalf("%q is read as %q, %v", text, read, err)
		}
		entries, err := parse(text)
		lenient, fatal := Parse([]byte(text), Options{SkipInvalid: true})
		if fatal == nil && (err == nil) != (len(lenient.Invalid) == 0) {
			t.Fatalf("%q: the error is %v, but the skipped lines are %v", text, err, lenient.Invalid)
		}
		for _, e := range entries {
			if err != nil || e.URL == "" || e.Line < 1 {
				t.Fatalf("parse(%q) returns the entry %+v and the error %v, want a URL, a line number and no error", text, e, err)
			}
		}
	})
}

func BenchmarkParse(b *testing.B) {
	const lines = 10_000
	for name, format := range map[string]struct{ head, row, tail string }{
		"plain":      {"", "https://example.com/data/%d.bin\n", ""},
		"CSV":        {"url,name,md5\n", "https://example.com/data/%d.bin,a.bin,MD5HEX\n", ""},
		"quoted CSV": {"url,name,md5\n", `"https://example.com/data/%d.bin","a.bin","MD5HEX"` + "\n", ""},
		"JSON Lines": {"", `{"url": "https://example.com/data/%d.bin", "name": "a.bin", "md5": "MD5HEX"}` + "\n", ""},
		"Metalink":   {"<metalink>", `<file name="a.bin"><url>https://example.com/data/%d.bin</url></file>` + "\n", "</metalink>"},
	} {
		text := []byte(format.head)
		for i := range lines {
			text = fmt.Appendf(text, expand(format.row), i)
		}
		text = append(text, format.tail...)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if list, err := Parse(text, Options{}); err != nil || len(list.Entries) != lines {
					b.Fatalf("got %d entries and %v, want %d", len(list.Entries), err, lines)
				}
			}
		})
	}
}
