package manifest

import (
	"reflect"
	"strings"
	"testing"

	"godwit/internal/costtest"
)

func TestOverlongRowIsNotExamined(t *testing.T) {
	long := strings.Repeat("a,", maxRow/2)
	for heading, row := range map[string]string{"#": "http://h/" + long, "": long + "a", "url,note": "http://h/a," + long} {
		text := []byte(heading + "\n" + row + "\n  out=x\nhttp://h/b\n")
		before := costtest.Allocated()
		list, err := Parse(text, Options{SkipInvalid: true})
		costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 10_000, Bytes: 8 * maxRow})
		if err != nil || len(list.Invalid) != 1 || !strings.Contains(list.Invalid[0].Err.Error(), "line 2: a line has at most") {
			t.Fatalf("heading %q: got %v and %d invalid lines, want the refusal of line 2", heading, err, len(list.Invalid))
		}
		if len(list.Entries) != 1 || list.Entries[0].URL != "http://h/b" || list.Entries[0].Dest != "" {
			t.Errorf("heading %q: got %.200v, want only the last line", heading, list.Entries)
		}
	}
	if list, err := Parse([]byte("url,note\nhttp://h/a,"+strings.Repeat("z", 200_000)), Options{}); err != nil || len(list.Entries) != 1 {
		t.Errorf("a row with a long note: %v", err)
	}
}

func TestCheckStartRefusesOnlyOverlongLines(t *testing.T) {
	long := strings.Repeat("a", 2*maxRow+2)
	for head, refused := range map[string]bool{
		"http://h/a\nhttp://h/": true, "// files\n[\"http://h/": false, "\ufeff{": false, "<?xml?><metalink>": false, "\x1f\x8b": false,
	} {
		if err := CheckStart([]byte(head + long)); (err != nil) != refused {
			t.Errorf("after %q: got %v", head, err)
		}
	}
	for _, end := range []string{"\n", "\r"} {
		if err := CheckStart([]byte(long[:maxRow] + end + long[:2*maxRow])); err != nil {
			t.Errorf("a line that is not too long in UTF-16: %v", err)
		}
	}
}

func TestPartsMakeTheWholeList(t *testing.T) {
	const rows = 2*partSize + 10
	for name, tc := range map[string]struct {
		head, row, tail string
		parts           int
	}{
		"options":         {"", "http://h/a\n  out=b\n", "", 2},
		"invalid options": {"", "http://h/a\n  out=b\nhttp://h/c\n  what=d\n", "", 2},
		"JSON":            {`{"files": [`, `{"url": "http://h/a", "name": "b"},`, `"http://h/c"]}`, 2},
		"unreadable size": {"url,size\n", "http://h/a,5\n", "http://h/a,5 MB\n", 0},
	} {
		text := []byte(tc.head + strings.Repeat(tc.row, rows) + tc.tail)
		want, wantErr := Parse(text, Options{SkipInvalid: true})
		var taken []Entry
		parts := 0
		got, err := Parse(text, Options{SkipInvalid: true, Take: func(part List) {
			taken = append(taken, part.Entries...)
			parts++
		}})
		got.Entries = append(taken, got.Entries...)
		if err != nil || wantErr != nil || parts != tc.parts || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %d parts with %d entries (%v), want %d with the same %d (%v)", name, parts, len(got.Entries), err, tc.parts, len(want.Entries), wantErr)
		}
	}
}
