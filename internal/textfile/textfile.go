// Package textfile reads configuration files, lists and secrets, accepting the encodings and line
// endings produced by common editors, shells and spreadsheets.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Normalize returns the content of a text file without a byte order mark and with LF line endings. It
// converts UTF-16 with such a mark to UTF-8, and keeps the bytes of any other encoding.
func Normalize(content []byte) []byte {
	text := narrow(content)
	if !bytes.Contains(text, []byte("\r")) { // avoids copying a long list
		return text
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
}

// narrow removes a byte order mark, and converts UTF-16 that has one to UTF-8.
func narrow(content []byte) []byte {
	if len(content) == 0 || content[0] < utf8.RuneSelf { // avoids copying a long list
		return content
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // the decoder replaces invalid input
	return text
}

// ErrNotText is the error from [Check].
var ErrNotText = errors.New("file is UTF-16 without a byte order mark, or is not text: save it as UTF-8")

// Check returns [ErrNotText] if content has a NUL byte in its first character or beside an early line break.
func Check(content []byte) error {
	head := string(narrow(content[:min(len(content), 4096)]))
	hasNULAtLineBreak := strings.Contains(head, "\x00\n") || strings.Contains(head, "\n\x00")
	if strings.Contains(head[:min(len(head), 2)], "\x00") || hasNULAtLineBreak {
		return ErrNotText
	}
	return nil
}

// Decode is like [Normalize] but requires UTF-8, or UTF-16 with a byte order mark. For any other encoding, it returns
// an error that identifies the first invalid line.
func Decode(content []byte) ([]byte, error) {
	if err := Check(content); err != nil {
		return nil, err
	}
	text := Normalize(content)
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if !utf8.Valid(line) {
			return nil, fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", number)
		}
	}
	return text, nil
}

// Names yields the lines of a list of file names, without the empty ones. Names are bytes, so their
// encoding is not checked and their spaces are kept.
//
// In a list with LF line endings, as find writes it, a name may end in "Icon\r": macOS keeps the icon
// of a folder in such a file. Any other CR ends a line.
func Names(content []byte) iter.Seq[string] {
	text := string(narrow(content))
	unix := strings.Count(text, "\n") > strings.Count(text, "\r\n")
	return func(yield func(string) bool) {
		for line := range strings.SplitSeq(text, "\n") {
			separator := "\r"
			isMacIcon := line == "Icon\r" || strings.HasSuffix(line, "/Icon\r")
			if unix && isMacIcon {
				separator = "\n"
			}
			for name := range strings.SplitSeq(line, separator) {
				if name != "" && !yield(name) {
					return
				}
			}
		}
	}
}

// TidyPath trims surrounding white space from a line returned by [Names], and converts Windows backslashes to slashes.
// Note that both can also be a legitimate part of a name.
func TidyPath(line string) string { return strings.ReplaceAll(strings.TrimSpace(line), `\`, "/") }

// IsUntidyPath reports whether [TidyPath] changes a line.
func IsUntidyPath(line string) bool { return TidyPath(line) != line }

// PEM converts a key or certificate file to a form that package pem can read. A file that is already readable, even
// with CRLF line endings, is returned unchanged, because request IDs are derived from its content and must stay the
// same.
func PEM(content []byte) []byte {
	text := narrow(content)
	if !bytes.Contains(text, []byte("\n")) {
		return Normalize(text)
	}
	return text
}

// Lines returns the lines of a text file, with surrounding white space trimmed. Empty lines and
// comments, which begin with #, are omitted.
func Lines(content []byte) ([]string, error) {
	text, err := Decode(content)
	if err != nil {
		return nil, err
	}
	text = plainSpaces(text)
	var lines []string
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// plainSpaces replaces the no-break spaces that web pages and word processors put between words.
func plainSpaces(text []byte) []byte {
	return bytes.ReplaceAll(text, []byte("\u00a0"), []byte(" "))
}
