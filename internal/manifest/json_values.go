package manifest

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// This file splits JSON text into values without decoding or validating them. Decoding with encoding/json can take up to a hundred
// times as much memory as the text.

// betweenValues holds the characters that can appear between JSON values.
const betweenValues = " \t\r\n,:"

// valueScanner finds the end of a JSON value that may span several chunks.
type valueScanner struct {
	depth           int
	quoted, escaped bool
	// last is the last character that is not white space.
	last byte
}

// end returns the offset after the value, or -1 if the value continues in the next chunk.
func (s *valueScanner) end(part []byte) int {
	for i, c := range part {
		switch {
		case s.escaped:
			s.escaped = false
			continue
		case s.quoted:
			s.escaped = c == '\\'
			s.quoted = c != '"' && c != '\n'
		case c == '{' && s.last == '}': // keeps a truncated JSON Lines record from consuming all later lines
			return i
		case s.depth == 0 && s.last != 0 && (c == ',' || c == ']' || c == '}' || c <= ' '): // a number or a word
			return i
		case c == '"':
			s.quoted = true
		case c == '{' || c == '[':
			s.depth++
		case c == '}' || c == ']':
			s.depth--
		}
		if c > ' ' {
			s.last = c
		}
		if s.depth <= 0 && !s.quoted && (c == '"' || c == '}' || c == ']') {
			return i + 1
		}
	}
	return -1
}

// valuesOf yields the consecutive JSON values in text.
func valuesOf(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := bytes.TrimLeft(text, betweenValues); len(rest) > 0; {
			n := new(valueScanner).end(rest)
			if n < 0 {
				n = len(rest)
			}
			if !yield(rest[:n]) {
				return
			}
			rest = bytes.TrimLeft(rest[n:], betweenValues)
		}
	}
}

// elementsOf yields the elements of a valid array, or the keys and values of a valid object.
func elementsOf(value []byte) iter.Seq[[]byte] { return valuesOf(value[1 : len(value)-1]) }

type jsonMember struct {
	key   string
	value []byte
}

// membersOf returns the members of a valid object, sorted by their keys.
func membersOf(object []byte) (members []jsonMember) {
	var key []byte
	for element := range elementsOf(object) {
		if key == nil {
			key = element
		} else {
			members = append(members, jsonMember{textOf(key), element})
			key = nil
		}
	}
	slices.SortStableFunc(members, func(a, b jsonMember) int { return strings.Compare(a.key, b.key) })
	return members
}

// textOf returns the content of a valid string, or the digits of a number.
func textOf(value []byte) string {
	if bytes.IndexByte(value, '\\') < 0 {
		return string(bytes.Trim(value, `"`))
	}
	var text string
	_ = json.Unmarshal(value, &text) // value is valid JSON
	return text
}
