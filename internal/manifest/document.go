package manifest

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// unmarshalXML reads a document that has already been converted to UTF-8, whatever encoding it
// declares.
func unmarshalXML(text []byte, into any) error {
	d := xml.NewDecoder(bytes.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	return d.Decode(into)
}

// prefetchList is the XML document at an IndirectContentUri of ContentPrefetcher. The schema
// capitalizes the name of the root element, but the documented example does not.
type prefetchList struct {
	XMLName xml.Name
	URIs    []string `xml:"uri"`
}

func looksLikePrefetchList(text []byte) bool {
	head := text[:min(len(text), 4096)]
	return bytes.HasPrefix(bytes.TrimSpace(head), []byte("<")) && bytes.Contains(bytes.ToLower(head), []byte("<prefetchuris"))
}

func (b *builder) parsePrefetchList(text []byte) error {
	var list prefetchList
	if err := unmarshalXML(text, &list); err != nil {
		return fmt.Errorf("the XML cannot be read: %w", err)
	}
	for i, uri := range list.URIs {
		uri = strings.TrimSpace(uri)
		if !isWeb(uri) {
			return fmt.Errorf("uri %d is not an http or https URL", i+1)
		}
		b.Entries = append(b.Entries, Entry{Line: i + 1, URL: uri})
	}
	return nil
}

func looksLikeJSON(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) > 0 && (text[0] == '[' || text[0] == '{' || beginsWithObjects(text))
}

func looksLikeHTML(text []byte) bool {
	head := bytes.ToLower(bytes.TrimSpace(text[:min(len(text), 4096)]))
	return bytes.HasPrefix(head, []byte("<!doctype html")) || bytes.HasPrefix(head, []byte("<html"))
}

// withoutComments returns a text without the comment lines and the code fence around a document.
func withoutComments(text []byte) []byte {
	for {
		line, rest, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
		if !bytes.HasPrefix(line, []byte("//")) && !bytes.HasPrefix(line, []byte("```")) {
			return bytes.TrimSuffix(bytes.TrimSpace(text), []byte("```"))
		}
		text = rest
	}
}

// listMembers are the names under which an object may have the array of its files, in order of
// preference.
var listMembers = []string{"files", "urls", "items", "entries"}

// parseJSON reads an array of URLs or objects, which may also be a member of an object, or objects
// that follow each other, as in JSON Lines.
func (b *builder) parseJSON(whole []byte) error {
	text := withoutComments(whole)
	list, outer, err := b.readJSON(text)
	unit := "entry"
	damaged := err != nil && (looksLikeJSONLines(text) || beginsWithObjects(text)) // as by Python, which writes NaN
	if damaged {
		unit = "line"
		above, _, _ := bytes.Cut(whole, text)
		list = make([]json.RawMessage, bytes.Count(above, []byte("\n")))
		for line := range bytes.Lines(text) {
			list = append(list, line)
		}
	} else if err != nil {
		return fmt.Errorf("the JSON cannot be read: %w", err)
	}
	// The document may name the algorithm for all of its entries.
	var algorithm []field
	for _, f := range outer {
		if f.role == roleAlgorithm {
			f.object = 0
			algorithm = append(algorithm, f)
		} else {
			b.warnIfDigest(f)
		}
	}
	for i := range list {
		entry := decodeJSON(list[i])
		if url, isText := entry.(string); isText {
			entry = map[string]any{"url": url}
		}
		var invalid error
		objects := 0
		switch {
		case damaged && isBlankOrComment(list[i]):
		case damaged && !json.Valid(list[i]):
			invalid = errors.New("this is not valid JSON")
		default:
			invalid = b.add(i+1, append(b.flatten(nil, "", "", entry, &objects), algorithm...))
		}
		if invalid != nil {
			if err := b.reject(i+1, string(list[i]), locate(invalid, unit, i+1)); err != nil {
				return err
			}
		}
		list[i] = nil
	}
	return nil
}

// looksLikeJSONLines reports whether a text has several lines, of which the first or the second has the form of an object.
func looksLikeJSONLines(text []byte) bool {
	lines := bytes.SplitN(text, []byte("\n"), 3)
	return len(lines) > 1 && text[0] == '{' && slices.ContainsFunc(lines[:2], func(line []byte) bool {
		return bytes.HasPrefix(line, []byte("{")) && bytes.HasSuffix(bytes.TrimSpace(line), []byte("}"))
	})
}

// beginsWithObjects reports whether at least half of the first lines of a text are JSON objects. It recognizes JSON Lines
// below a line of a log, or below the cut line of a split file.
func beginsWithObjects(text []byte) bool {
	const sample = 20
	var objects, others int
	for line := range bytes.Lines(text) {
		switch {
		case objects+others == sample:
			return objects >= others
		case line[0] == '{' && json.Valid(line):
			objects++
		case !isBlankOrComment(line):
			others++
		}
	}
	return objects > others || (objects == others && objects > 0 && !isSource(string(text[:min(len(text), 100)])))
}

func isBlankOrComment(line []byte) bool {
	line = bytes.TrimSpace(line)
	return len(line) == 0 || line[0] == '#'
}

// readJSON returns the entries of a document, and the fields outside of the entries. The entries are not decoded
// yet, because they would take ten times the memory.
func (b *builder) readJSON(text []byte) (list []json.RawMessage, outer []field, err error) {
	var documents []json.RawMessage
	d := json.NewDecoder(bytes.NewReader(text))
	for len(bytes.TrimLeft(text[d.InputOffset():], " \t\n")) > 0 {
		var document json.RawMessage
		if err := d.Decode(&document); err != nil {
			return nil, nil, err
		}
		documents = append(documents, document)
	}
	if len(documents) > 1 {
		return documents, nil, nil
	}
	if isArray(documents[0]) {
		err = json.Unmarshal(documents[0], &list)
		return list, nil, err
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(documents[0], &members) // it is a valid object
	if bytes.HasPrefix(members["url"], []byte(`"`)) && !hasArray(members) {
		return documents, nil, nil
	}
	names := listMembers
	chosen, inner, isNested := strings.Cut(b.options.URLColumn, ".")
	for key, value := range members {
		if strings.EqualFold(key, chosen) && isArray(value) {
			if !isNested {
				return documents, nil, nil // JSON Lines with one line
			}
			names = []string{key}
			b.options.URLColumn = inner
		}
	}
	for _, name := range names {
		for _, key := range slices.Sorted(maps.Keys(members)) {
			if isArray(members[key]) && strings.EqualFold(key, name) {
				err = json.Unmarshal(members[key], &list)
				delete(members, key)
				others, _ := json.Marshal(members) // they were decoded from JSON
				return list, b.flatten(nil, "", "", decodeJSON(others), new(int)), err
			}
		}
	}
	if chosen != "" {
		return documents, nil, nil
	}
	return nil, nil, errors.New(`it has no list "files"`)
}

// decodeJSON returns the value of valid JSON, and nil for other text.
func decodeJSON(text []byte) (value any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_ = d.Decode(&value) // the caller checks the text
	return value
}

func isArray(value json.RawMessage) bool { return bytes.HasPrefix(value, []byte("[")) }

func hasArray(members map[string]json.RawMessage) bool {
	for key, value := range members {
		if isArray(value) && !strings.EqualFold(key, "mirrors") {
			return true
		}
	}
	return false
}

// maxLabel bounds the path of a JSON member in bytes. Longer paths keep their end.
const maxLabel = 200

// flatten appends a field for each text and number in a value, labeled with its path. Objects counts
// the objects visited so far. For item, see [field].
func (b *builder) flatten(fields []field, path, item string, value any, objects *int) []field {
	object := *objects
	var walk func(path string, position int, value any)
	walk = func(path string, position int, value any) {
		path = path[max(0, len(path)-maxLabel):]
		switch v := value.(type) {
		case nil, bool:
		case map[string]any:
			*objects++
			inner := item
			if position > 0 && len(item) < maxLabel {
				inner += strconv.Itoa(*objects) + "."
			}
			fields = b.flatten(fields, path+".", inner, v, objects)
		case []any:
			for i, element := range v {
				walk(path, i+1, element)
			}
		default:
			text := strings.TrimFunc(fmt.Sprint(v), isBlank)
			fields = append(fields, field{
				fieldName: b.nameOf(path),
				label:     path,
				value:     text,
				member:    true,
				column:    position,
				object:    int32(object),
				item:      item,
			})
		}
	}
	members, _ := value.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(members)) {
		walk(path+key, 0, members[key])
	}
	return fields
}
