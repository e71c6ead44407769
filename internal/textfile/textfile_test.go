package textfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/internal/textfile"
)

func TestDecode(t *testing.T) {
	const want = "name: n1\n# größer\n"
	for name, saved := range map[string]string{
		"plain":            want,
		"byte order mark":  "\ufeff" + want,
		"Windows lines":    "name: n1\r\n# größer\r\n",
		"old Mac lines":    "name: n1\r# größer\r",
		"UTF-16LE":         "\xff\xfe" + wide(want, 0, 1),
		"UTF-16BE":         "\xfe\xff" + wide(want, 1, 0),
		"UTF-16LE Windows": "\xff\xfe" + wide("name: n1\r\n# größer\r\n", 0, 1),
	} {
		if got, err := textfile.Decode([]byte(saved)); err != nil || string(got) != want {
			t.Errorf("%s: Decode = %q, %v; want %q, nil", name, got, err, want)
		}
	}
	if got, err := textfile.Decode(nil); err != nil || len(got) != 0 {
		t.Errorf("empty: %q, %v", got, err)
	}
}

// wide encodes each character of text, which must be below U+0100, in two bytes. low and high are
// the indexes of the low and the high byte within each pair.
func wide(text string, low, high int) string {
	var out strings.Builder
	for _, r := range text {
		pair := [2]byte{}
		pair[low] = byte(r)
		pair[high] = 0
		out.Write(pair[:])
	}
	return out.String()
}

func TestDecodeNamesTheLineOfAnotherEncoding(t *testing.T) {
	_, err := textfile.Decode([]byte("name: n1\n# gr\xf6\xdfer\n"))
	if err == nil || !strings.Contains(err.Error(), "line 2") || !strings.Contains(err.Error(), "UTF-8") {
		t.Errorf("Decode of Latin-1 text: error %v, want one that names line 2 and UTF-8", err)
	}
}

func TestUTF16WithoutMarkIsRefused(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	for _, saved := range []string{wide("a", 0, 1), wide("a", 1, 0), "\x16\x04" + wide("\nb", 0, 1), "\x04\x16" + wide("\nb", 1, 0)} {
		if err := os.WriteFile(name, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		_, decodeErr := textfile.Decode([]byte(saved))
		_, readErr := textfile.ReadFile(name)
		if !errors.Is(decodeErr, textfile.ErrNotText) || !errors.Is(readErr, textfile.ErrNotText) {
			t.Errorf("%q: got %v and %v, want ErrNotText", saved, decodeErr, readErr)
		}
	}
}

func TestLinesLeaveCommentsOut(t *testing.T) {
	got, err := textfile.Lines([]byte("\ufeff# first\r\n\r\n  one two \r\n#three\r\nfour"))
	if want := []string{"one two", "four"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("Lines = %q, %v; want %q, nil", got, err, want)
	}
	if _, err := textfile.Lines([]byte("one\n\xff\n")); err == nil {
		t.Error("another encoding was taken")
	}
}

func TestYAMLNamesTheLineAndNothingOfIt(t *testing.T) {
	for text, want := range map[string]string{
		"a: 1\nb: [sesame\n":             "line 2",
		"a: 1\nb: 'sesame\nc: 2\nd: 3\n": "line 2: ",
		"a: 1\nsesame\nb: 2\n":           "line 2: ",
		"a: 1\nb: sesame: x\n":           "line 2: ",
		"a:\n\tb: sesame\n":              "not tabs",
		"```yaml\na: sesame\n```":        "line 1: found character",
		"a: 1\nb: *sesame":               "line 2: put quotes",
		"a: 1\nb: !x{sesame":             "line 2: put quotes",
		"a: sesame\x01":                  "not valid YAML",
		"a: 1\n---\nb: sesame":           "more than one YAML document",
	} {
		if _, err := textfile.YAML([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if doc, err := textfile.YAML([]byte("a:\u00a01\n")); err != nil || doc.Content[1].Value != "1" {
		t.Errorf("no-break space: %v, %v", doc, err)
	}
	if doc, err := textfile.YAML([]byte("# nothing\n")); err != nil || doc != nil {
		t.Errorf("YAML of only a comment = %v, %v; want nil, nil", doc, err)
	}
}

func TestNames(t *testing.T) {
	for saved, want := range map[string][]string{
		"\ufeffa\r\n\r\n b \r\n":              {"a", " b "},
		"a\rb\r":                              {"a", "b"},
		"a\r\nb\n":                            {"a", "b"},
		"\xff\xfe" + wide("a\r\nö\r\n", 0, 1): {"a", "ö"},
		"\ufeffK\xf6ln":                       {"K\xf6ln"},
		"\xc4pfel":                            {"\xc4pfel"},
		"K\xf6ln\n#b":                         {"K\xf6ln", "#b"},
		"./a\n./Icon\r\n":                     {"./a", "./Icon\r"},
		"./a\r\n./Icon\r\n":                   {"./a", "./Icon"},
	} {
		if got := slices.Collect(textfile.Names([]byte(saved))); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", saved, got, want)
		}
	}
}

func TestPEM(t *testing.T) {
	const unix = "-----BEGIN KEY-----\nAAAA\n-----END KEY-----\n"
	windows := strings.ReplaceAll(unix, "\n", "\r\n")
	for saved, want := range map[string]string{
		windows:                              windows,
		"\ufeff" + unix:                      unix,
		"\xff\xfe" + wide(windows, 0, 1):     windows,
		strings.ReplaceAll(unix, "\n", "\r"): unix,
	} {
		if got := textfile.PEM([]byte(saved)); string(got) != want {
			t.Errorf("%q: %q, want %q", saved, got, want)
		}
	}
}
