package manifest

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestEntriesOfUnevenLists(t *testing.T) {
	whole := "http://h/a\thttp://m/a\n  dir=d\n  out=x y\n  size=3\n  checksum=md5:" + strings.Repeat("a", 32) + "\n  header=A: b\n"
	isRemote := func(name string) bool { return strings.HasPrefix(name, "nas:") }
	isFolder := func(path string) bool { return path == "/srv" }
	for _, c := range []struct{ name, text, column, want string }{
		{"all options", whole, "", whole},
		{"name after a space", "http://h/a x.bin\ns3://b/a key\n", "", "http://h/a\n  out=x.bin\ns3://b/a key\n"},
		{"rest of a URL", "http://h/Reports /a.pdf\nhttp://h/Reports /2026/a.pdf\n", "", "!1!2"},
		{"absolute after a space", "http://h/a.bin /new/x\nhttp://h/a?id=1 /srv/x\n", "", "http://h/a.bin\n  out=/new/x\nhttp://h/a?id=1\n  out=/srv/x\n"},
		{"outside after a space", "http://h/a ../x\nhttp://h/a nas:x\n", "", "http://h/a\n  out=../x\nhttp://h/a\n  out=nas:x\n"},
		{"inside after a space", "http://h/a b/..x\nhttp://h/a 12:30\n", "", "http://h/a\n  out=b/..x\nhttp://h/a\n  out=12:30\n"},
		{"outside after a tab", "http://h/a\t/x\nhttp://h/a\tnas:x\n", "", "http://h/a\n  out=/x\nhttp://h/a\n  out=nas:x\n"},
		{"session", "http://h/a\thttp://m/a\t\n gid=2089b05ecca3d829\n split=5\n out=x\n", "", "http://h/a\thttp://m/a\n  out=x\n"},
		{"bad option", "http://h/a\nhttp://h/b\n checksum=md5:1\n out=x\nhttp://h/c\n", "", "http://h/a\nhttp://h/c\n!2"},
		{"option of a bad row", "http://h/a\nhttp://h/b\tx\ty\n out=z\n", "", "http://h/a\n!2"},
		{"column", "id,Big,url\n1,http://h/a,http://h/page\n2,,http://h/page\n", "big", "http://h/a\n"},
		{"member", `[{"big": "http://h/a", "url": "http://h/page"}, {}]`, "big", "http://h/a\n"},
		{"line break in a URL", `["http://h/a\n out=/x"]`, "", "http://h/a%0A%20out=/x\n"},
	} {
		list, err := Parse([]byte(c.text), Options{URLColumn: c.column, SkipInvalid: true, IsRemote: isRemote, IsFolder: isFolder})
		got := ""
		for _, e := range list.Entries {
			got += Format(e)
		}
		for _, invalid := range list.Invalid {
			got += fmt.Sprint("!", invalid.Line)
		}
		if err != nil || got != c.want {
			t.Errorf("%s: parsing and formatting gives %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}

func FuzzFormatKeepsNames(f *testing.F) {
	for _, name := range []string{
		"a.pdf", "100%.pdf", "a%0Ab", "a\nb", "a\rb", "a\tb", " a", "a ", "a\u00a0", "a\u200b", "a\x00", "caf\xe9", "#a", "a=b",
		`"a"`, `"a\n"`, `"\"a \""`, `a\n`, "'a'", "a\n  header=A: b", "a\u2028b",
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if len(name) > 1000 {
			return
		}
		want := Entry{Line: 1, URL: "http://h/a", Dest: name, Dir: name, Headers: []string{"A: " + name}}
		list, err := Parse([]byte(Format(want)), Options{})
		if err != nil || !reflect.DeepEqual(list.Entries, []Entry{want}) {
			t.Errorf("Parse(%q) = %+v, %v", Format(want), list.Entries, err)
		}
	})
}

func TestFormatKeepsURLs(t *testing.T) {
	for url, want := range map[string]string{
		"http://h/annual report.pdf": "http://h/annual%20report.pdf",
		"s3://b/annual report.pdf":   "s3://b/annual report.pdf",
		"s3://b/a\nb":                "s3://b/a\nb",
		"s3://b/a\tb":                "s3://b/a\tb",
		"s3://b/a ":                  "s3://b/a ",
	} {
		text := Format(Entry{URL: url})
		list, err := Parse([]byte(text), Options{})
		if err != nil || !reflect.DeepEqual(list.Entries, []Entry{{Line: 1, URL: want}}) {
			t.Errorf("Parse(%q) = %+v, %v; want only the URL %q", text, list.Entries, err, want)
		}
	}
}

func TestQuotesAroundAnOrdinaryNameAreKept(t *testing.T) {
	list, err := Parse([]byte("http://h/a\n  out=\"a b\"\n"), Options{})
	if err != nil || list.Entries[0].Dest != `"a b"` {
		t.Errorf("Parse = %+v, %v", list.Entries, err)
	}
}
