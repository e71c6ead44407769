package manifest

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"iter"
	"slices"
	"strings"
	"sync"
)

// This file splits JSON text into values without decoding them, which can take a hundred times as much memory as the text.

// lenient accepts repeated names, which may each have a URL, and unpaired surrogates.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// splitDocuments returns the consecutive JSON values in text. If there is a syntax error, it returns only its offset,
// because the decoder's message quotes the text. Otherwise the offset is -1.
func splitDocuments(text []byte) (documents [][]byte, errorOffset int) {
	d := jsontext.NewDecoder(bytes.NewBuffer(text), lenient)
	for {
		document, err := d.ReadValue()
		if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
			return nil, min(int(syntax.ByteOffset), len(text))
		}
		if err != nil { // a bytes.Buffer fails only with io.EOF
			return documents, -1
		}
		documents = append(documents, inText(text, d, document))
	}
}

// inText returns the part of text that holds the value that d has just read. Unlike the value, it stays valid.
func inText(text []byte, d *jsontext.Decoder, value jsontext.Value) []byte {
	end := int(d.InputOffset())
	return text[end-len(value) : end]
}

// elementReader is pooled, because each array and object of a list needs one.
type elementReader struct {
	text bytes.Buffer
	jsontext.Decoder
}

var elementReaders = sync.Pool{New: func() any { return new(elementReader) }}

// elementsOf yields the elements of a valid array, or the keys and values of a valid object.
func elementsOf(value []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		r := elementReaders.Get().(*elementReader)
		defer elementReaders.Put(r)
		r.text = *bytes.NewBuffer(value)
		r.Reset(&r.text, lenient)
		_, _ = r.ReadToken() // the opening bracket
		for r.PeekKind() != ']' && r.PeekKind() != '}' {
			if element, err := r.ReadValue(); err != nil || !yield(inText(value, &r.Decoder, element)) {
				return
			}
		}
	}
}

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
	text, _ := jsontext.AppendUnquote(nil, value) // an unpaired surrogate is replaced
	return string(text)
}
