package record

import (
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// byteMark precedes the two hexadecimal digits of a byte that is not UTF-8, which a string of a record cannot
// hold. No name has a zero byte, so all other names are stored as they are.
const byteMark = "\x00"

// encodeName returns the stored form of a name, a path or a literal URL.
func encodeName(name string) string { return chars.MarkInvalid(name, byteMark) }

// DecodeName returns the bytes of a name, a path or a literal URL in a record.
func DecodeName(stored string) string {
	before, rest, found := strings.Cut(stored, byteMark)
	if !found {
		return stored
	}
	name := []byte(before)
	for marked := range strings.SplitSeq(rest, byteMark) {
		digits := marked[:min(2, len(marked))]
		name, _ = hex.AppendDecode(name, []byte(digits)) // encodeName has written them
		name = append(name, marked[len(digits):]...)
	}
	return string(name)
}

// hexMark precedes the hexadecimal form of a string that is not UTF-8. Unlike a name, such a string may have zero bytes.
const hexMark = "\x00hex:"

// encodeString returns the stored form of any string. No byte is lost, because a server may send any bytes in an ETag or
// an upload id, and expects the same bytes in later requests.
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
	s, _ := hex.DecodeString(digits) // encodeString has written them
	return string(s)
}

// encodeURL returns the stored form of a URL; see [place.Literal].
func encodeURL(url string) string { return encodeName(place.Literal(url)) }

// decodeURL is the inverse of encodeURL.
func decodeURL(stored string) string { return place.FromLiteral(DecodeName(stored)) }

// hasOddName reports whether a request has a name that readers of format 4 would refuse or misread: one with a
// control character, or with a byte that is not UTF-8. They accept both in the URL of a web server.
func hasOddName(s *request.Spec) bool {
	places := []place.Place{s.Source.Place, s.Destination.Place, s.BodySource, s.ContinueFrom, s.Previous}
	places = append(places, s.Mirrors...)
	for _, part := range s.Outgoing.Form.Parts {
		places = append(places, part.Source)
	}
	isOdd := func(p place.Place) bool { return !p.Scheme().TakesHTTPOptions() && !chars.Plain(p.Path()) }
	return slices.ContainsFunc(places, isOdd) || !chars.Plain(s.Outgoing.Name)
}
