package record

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/place"
)

// byteMark escapes a byte that is not valid UTF-8, which record strings cannot hold. It is followed by two hex digits.
// Names never contain a zero byte, so valid names are stored unchanged.
const byteMark = "\x00"

// encodeName returns the stored form of a name, a path or a literal URL.
func encodeName(name string) string { return chars.MarkInvalid(name, byteMark) }

// DecodeName decodes a name, a path or a literal URL from its stored form.
func DecodeName(stored string) string {
	before, rest, found := strings.Cut(stored, byteMark)
	if !found {
		return stored
	}
	name := []byte(before)
	for marked := range strings.SplitSeq(rest, byteMark) {
		digits := marked[:min(2, len(marked))]
		name, _ = hex.AppendDecode(name, []byte(digits)) // encodeName wrote valid hex
		name = append(name, marked[len(digits):]...)
	}
	return string(name)
}

// hexMark is the prefix for a hex-encoded string that is not valid UTF-8. Unlike a name, such a string may contain zero
// bytes.
const hexMark = "\x00hex:"

// encodeString returns the stored form of an arbitrary string. The encoding is lossless, because a server may send any
// bytes in an ETag or an upload ID, and expects the same bytes in later requests.
func encodeString(s string) string {
	if utf8.ValidString(s) && !strings.HasPrefix(s, hexMark) {
		return s
	}
	return hexMark + hex.EncodeToString([]byte(s))
}

// decodeString is the inverse of encodeString.
func decodeString(stored string) string {
	digits, found := strings.CutPrefix(stored, hexMark)
	if !found {
		return stored
	}
	s, _ := hex.DecodeString(digits) // encodeString wrote valid hex
	return string(s)
}

// encodeURL returns the stored form of a URL; see [place.Literal].
func encodeURL(url string) string { return encodeName(place.Literal(url)) }

// decodeURL is the inverse of encodeURL.
func decodeURL(stored string) string { return place.FromLiteral(DecodeName(stored)) }
