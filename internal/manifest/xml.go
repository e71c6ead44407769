package manifest

import (
	"bytes"
	"encoding/xml"
	"io"
	"slices"
	"strings"
)

// xmlEntries decodes the elements at the given paths below the root, such as "files>file". It fails if an entry, or the
// space between two, exceeds maxEntry. The document must be in UTF-8, whatever encoding it declares.
func xmlEntries[T any](text []byte, paths ...string) ([]T, error) {
	limited := &io.LimitedReader{R: bytes.NewReader(text), N: maxEntry}
	d := xml.NewDecoder(limited)
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	var entries []T
	var open []string // the names of the enclosing elements
	for {
		token, err := d.Token()
		switch token := token.(type) {
		case xml.StartElement:
			open = append(open, token.Name.Local)
			if len(open) <= maxXMLDepth && slices.Contains(paths, strings.Join(open[1:], ">")) {
				open = open[:len(open)-1]
				var entry T
				if err = d.DecodeElement(&entry, &token); err == nil {
					entries = append(entries, entry)
					limited.N = maxEntry
				}
			}
		case xml.EndElement:
			if open = open[:len(open)-1]; len(open) == 0 {
				return entries, nil
			}
		}
		switch {
		case err == nil:
		case limited.N == 0:
			return nil, errOverlong("an entry")
		default:
			return nil, err
		}
	}
}

// maxXMLDepth is the depth of the deepest entries, which are in Metalink version 3.
const maxXMLDepth = 3
