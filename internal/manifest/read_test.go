package manifest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"godwit/internal/costtest"
	"godwit/internal/speedtest"
	"godwit/internal/textfile"
	"godwit/transfer/errcode"
)

// inflate replaces the @ in a text with so many units that they exceed maxEntry.
func inflate(text, unit string) string {
	return strings.Replace(text, "@", strings.Repeat(unit, (maxEntry+1<<18)/len(unit)), 1)
}

func TestOverlongEntryIsRejected(t *testing.T) {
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
		list, err := Parse([]byte(inflate(text, unit)), Options{SkipInvalid: true})
		if got := summary(list.Entries); err != nil || got != "http://h/a, http://h/b" || len(list.Invalid) != 1 {
			t.Fatalf("%q: got %.100s, %d invalid entries and %v", text, got, len(list.Invalid), err)
		}
		if got := list.Invalid[0]; got.Line != 2 || !strings.Contains(got.Err.Error(), "must be at most") || len(got.Text) > 1000 {
			t.Errorf("%q: the invalid entry is %.200v", text, got)
		}
	}
}

func TestOverlongXMLIsRejected(t *testing.T) {
	speedtest.Slow(t)
	for text, unit := range map[string]string{
		"<prefetchUris><uri>http://h/@</uri><uri>http://h/b</uri></prefetchUris>": "x",
		`<metalink><file name="a">@</file></metalink>`:                            "<url>http://h/" + strings.Repeat("a", 200) + "</url>",
		"<metalink><!--@--></metalink>":                                           "x",
	} {
		if _, err := Parse([]byte(inflate(text, unit)), Options{}); !errcode.Has(err, errcode.URLTooLong) {
			t.Errorf("%q: got %v, want %s", text, err, errcode.URLTooLong)
		}
	}
}

func TestLongListIsAccepted(t *testing.T) {
	speedtest.Slow(t)
	note := strings.Repeat("x", 2000)
	entry := `{"url": "http://h/a", "note": "` + note + `"}`
	for text, unit := range map[string]string{
		"@":                              "http://h/" + note + "\n",
		"@ ":                             entry + "\n",
		`[@"http://h/a"]`:                entry + ",",
		`{"Files": [@"http://h/a"]}`:     entry + ",",
		`{"data": [@{}]}`:                entry + ",",
		`{"page": {"links": [@""]}}`:     `"http:\/\/h\/` + note + `",`,
		"<metalink>@</metalink>":         `<file name="a"><url>http://h/` + note + "</url></file>",
		"<prefetchUris>@</prefetchUris>": "<uri>http://h/" + note + "</uri>",
	} {
		list, err := Parse([]byte(inflate(text, unit)), Options{})
		if err != nil || len(list.Entries) < maxEntry/len(unit) {
			t.Errorf("%q: got %d entries and %v, want at least %d", text, len(list.Entries), err, maxEntry/len(unit))
		}
	}
	checkList(t, inflate(`{"shapes": [@0], "files": ["http://h/a"]}`, "1,"), "http://h/a")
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

func TestReadStopsAtTheLimit(t *testing.T) {
	const limit = 4 << 20
	pack := func(text string) string {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress the text")
		}
		return packed.String()
	}
	full := strings.Repeat("\n", limit)
	for name, text := range map[string]string{"plain": full, "compressed": pack(full)} {
		if got, err := Read(strings.NewReader(text), 0, limit, nil); err != nil || string(got) != full {
			t.Errorf("%s: got %d bytes and %v, want all %d", name, len(got), err, limit)
		}
		in := &endless{text: text}
		before := costtest.Allocated()
		_, err := Read(in, 0, limit, nil)
		costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 1000, Bytes: int64(len(text)) + 1<<19})
		if !errors.Is(err, textfile.ErrTooLarge) {
			t.Errorf("%s, endless: got %v, want ErrTooLarge", name, err)
		}
	}
	if _, err := Read(&endless{text: pack("")}, 0, 1000, nil); !errors.Is(err, textfile.ErrTooLarge) {
		t.Errorf("endless gzip without text: got %v, want ErrTooLarge", err)
	}
}

func TestReadReturnsErrors(t *testing.T) {
	broken := errors.New("broken")
	for _, text := range []string{"", "http://h/a\n", "\x1f\x8b"} {
		in := io.MultiReader(strings.NewReader(text), iotest.ErrReader(broken))
		if _, err := Read(in, 0, 100, nil); !errors.Is(err, broken) {
			t.Errorf("after %q: got %v, want the error of the input", text, err)
		}
	}
}
