package manifest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"godwit/internal/speedtest"
)

func noCheck() error { return nil }

// inflate replaces the @ in a text with so many units that they exceed maxEntry.
func inflate(text, unit string) string {
	return strings.Replace(text, "@", strings.Repeat(unit, (maxEntry+4*headSize)/len(unit)), 1)
}

func TestOverlongEntryIsNotKept(t *testing.T) {
	speedtest.Slow(t)
	const a, b = `{"url": "http://h/a"}`, `{"url": "http://h/b"}`
	for text, unit := range map[string]string{
		"http://h/a\nhttp://h/@\n  out=x\nhttp://h/b":                     "€",
		"http://h/a\r@http://h/c\rhttp://h/b":                             " ",
		"http://h/a\nhttp://h/c\n  header=A: @\nhttp://h/b":               "x",
		`["http://h/a", "http://h/@", "http://h/b"]`:                      `\"`,
		`{"files": [` + a + `, {"url": "http://h/@"}, ` + b + `]}`:        "x",
		`[` + a + `, {"url": "http://h/c", "v": [@0]}, ` + b + `]`:        "[1],",
		a + "\n" + `{"url": "http://h/c", "v": [@""]}` + "\n" + b:         `"word",`,
		a + "\n" + `{"file": {"url": "http://h/c", "v": "@"}}` + "\n" + b: "x",
	} {
		saved := inflate(text, unit)
		read, err := Read(strings.NewReader(saved), 0, Options{MaxBytes: 1 << 30}, noCheck)
		if err != nil || len(read) > maxEntry+2*headSize {
			t.Errorf("%q: %d of %d bytes are kept, and the error is %v", text, len(read), len(saved), err)
		}
		list, err := Parse(read, Options{SkipInvalid: true})
		if got := summary(list.Entries); err != nil || got != "http://h/a, http://h/b" || len(list.Invalid) != 1 {
			t.Fatalf("%q: got %.100s, %d invalid entries and %v", text, got, len(list.Invalid), err)
		}
		if got := list.Invalid[0]; got.Line != 2 || !strings.Contains(got.Err.Error(), "must be at most") || len(got.Text) > 1000 {
			t.Errorf("%q: the invalid entry is %.200v", text, got)
		}
	}
}

func TestOverlongXMLIsNotKept(t *testing.T) {
	speedtest.Slow(t)
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	_, err := io.WriteString(w, utf16(inflate("<prefetchUris><uri>http://h/@</uri><uri>http://h/b</uri></prefetchUris>", "x"), true))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	list, err := Parse(packed.Bytes(), Options{MaxBytes: 1 << 30})
	if err != nil || len(list.Entries) != 2 || len(list.Entries[0].URL) > 2*maxXMLText || list.Entries[1].URL != "http://h/b" {
		t.Errorf("got %.100v and %v, want a shortened and a whole URL", list.Entries, err)
	}
	saved := inflate(`<metalink><file name="a">@</file></metalink>`, "<url>http://h/a</url>")
	if _, err := Read(strings.NewReader(saved), 0, Options{MaxBytes: 1 << 30}, noCheck); err == nil {
		t.Error("a file with too many URLs is read")
	}
}

func TestLongListIsKeptWhole(t *testing.T) {
	speedtest.Slow(t)
	note := strings.Repeat("x", 200)
	entry := `{"url": "http://h/a", "note": "` + note + `"}`
	relative := `{"link": "a", "note": "` + note + `"},`
	for text, unit := range map[string]string{
		"@":                               "http://h/" + note + "\n",
		"[@{}]":                           entry + ",",
		`{"a": [1], "Files": [@{}]}`:      relative,
		`{"data": [@{}]}`:                 relative,
		`{"page": {"links": [@""]}}`:      `"http:\/\/h\/` + note + `",`,
		`{"url": "a", "v": [[1,` + "\n@":  entry + "\n",
		`[{"url": "a", "v": "cut` + "\n@": entry + "\n",
		"<metalink>@</metalink>":          `<file name="a"><url>http://h/` + note + "</url></file>",
		"<prefetchUris>@</prefetchUris>":  "<uri>http://h/" + note + "</uri>",
	} {
		saved := inflate(text, unit)
		read, err := Read(strings.NewReader(saved), int64(len(saved)), Options{MaxBytes: 1 << 30, URLColumn: "data.link"}, noCheck)
		if err != nil || string(read) != saved {
			t.Errorf("%q: %d of %d bytes are kept, and the error is %v", text, len(read), len(saved), err)
		}
	}
	read, err := Read(strings.NewReader(inflate(`{"shapes": [@0], "files": ["http://h/a"]}`, "1,")), 0, Options{MaxBytes: 1 << 30}, noCheck)
	if err != nil {
		t.Fatal(err)
	}
	checkList(t, string(read), "http://h/a")
}

func TestReadReturnsErrors(t *testing.T) {
	broken := errors.New("broken")
	for _, text := range []string{"", "http://h/a\n", `["http://h/a"`, "<metalink>"} {
		in := io.MultiReader(strings.NewReader(text), iotest.ErrReader(broken))
		if _, err := Read(in, 0, Options{MaxBytes: 100}, noCheck); !errors.Is(err, broken) {
			t.Errorf("after %q: got %v, want the error of the input", text, err)
		}
	}
}
