// Package textfile reads configuration files, lists and secrets, accepting the encodings and line
// endings produced by common editors, shells and spreadsheets.
package textfile

import (
	"bytes"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// Normalize returns the content of a text file without a byte order mark and with LF line endings. It
// converts UTF-16 to UTF-8, and keeps the bytes of any other encoding.
func Normalize(content []byte) []byte {
	text := narrow(content)
	if !bytes.Contains(text, []byte("\r")) { // avoids copying a long list
		return text
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
}

// narrow converts UTF-16 to UTF-8, and removes a byte order mark.
func narrow(content []byte) []byte {
	if order, wide := utf16(content); wide {
		content, _ = unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(content) // the decoder replaces invalid input
	}
	return bytes.TrimPrefix(content, []byte("\ufeff"))
}

// Decode is like [Normalize] but requires UTF-8 or UTF-16. For any other encoding, it returns an error that identifies
// the first invalid line.
func Decode(content []byte) ([]byte, error) {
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
			if unix && (line == "Icon\r" || strings.HasSuffix(line, "/Icon\r")) {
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

// utf16 reports whether content is UTF-16 and returns its byte order. If there is no byte order mark, it assumes that
// the first character is ASCII and uses the position of the zero byte.
func utf16(content []byte) (unicode.Endianness, bool) {
	if len(content) < 2 {
		return unicode.LittleEndian, false
	}
	first := content[0]
	second := content[1]
	switch {
	case first == 0xff && second == 0xfe, first != 0 && second == 0:
		return unicode.LittleEndian, true
	case first == 0xfe && second == 0xff, first == 0 && second != 0:
		return unicode.BigEndian, true
	}
	return unicode.LittleEndian, false
}
