package webdav

import (
	"bufio"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// newDecoder returns a decoder for XML in UTF-8, UTF-16 (RFC 4918, section 19), ISO-8859-1 or Windows-1252.
func newDecoder(r io.Reader) (*xml.Decoder, error) {
	in := bufio.NewReader(r)
	start, err := in.Peek(2)
	if err != nil {
		return nil, err
	}
	r = in
	switch string(start) { // see appendix F of the XML specification
	case "\xff\xfe", "<\x00":
		r = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Reader(in)
	case "\xfe\xff", "\x00<":
		r = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(in)
	}
	decoder := xml.NewDecoder(r)
	decoder.CharsetReader = func(name string, rest io.Reader) (io.Reader, error) {
		switch strings.ToLower(name) {
		case "utf-16", "utf-16le", "utf-16be", "utf8", "us-ascii":
			return rest, nil // the declaration was parsed, so the input is already UTF-8
		case "iso-8859-1", "latin1":
			return charmap.ISO8859_1.NewDecoder().Reader(rest), nil
		case "windows-1252":
			return charmap.Windows1252.NewDecoder().Reader(rest), nil
		}
		return nil, errors.New("unsupported encoding; configure the server to send UTF-8")
	}
	return decoder, nil
}
