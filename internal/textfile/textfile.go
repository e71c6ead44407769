// Package textfile reads text files as people save them: configuration, lists
// and secrets come from editors, shells and spreadsheets of every system.
package textfile

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// Decode returns the content of a text file in UTF-8, without a byte order mark and with LF line
// endings. It reads UTF-8 and UTF-16; for any other encoding, the error names the first unreadable
// line.
func Decode(content []byte) ([]byte, error) {
	if order, wide := utf16(content); wide {
		text, err := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(content)
		if err != nil {
			return nil, fmt.Errorf("the file is neither UTF-8 nor UTF-16: %w", err)
		}
		content = text
	}
	content = bytes.TrimPrefix(content, []byte("\ufeff"))
	content = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
	content = bytes.ReplaceAll(content, []byte("\r"), []byte("\n"))
	if !utf8.Valid(content) {
		line := 1
		for text := range bytes.Lines(content) {
			if !utf8.Valid(text) {
				break
			}
			line++
		}
		return nil, fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", line)
	}
	return content, nil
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

// utf16 reports whether text is in UTF-16, and the byte order to use without a byte order mark. It
// assumes that the text begins with an ASCII character, which has one zero byte.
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
