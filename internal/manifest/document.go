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
	return len(text) > 0 && (text[0] == '[' || text[0] == '{')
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
func (b *builder) parseJSON(text []byte) error {
	list, outer, err := b.readJSON(text)
	if err != nil {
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
		list[i] = nil
		if url, isText := entry.(string); isText {
			entry = map[string]any{"url": url}
		}
		objects := 0
		invalid := b.add(i+1, append(b.flatten(nil, "", entry, &objects), algorithm...))
		if invalid == nil {
			continue
		}
		original, _ := json.Marshal(entry) // it was decoded from JSON
		if err := b.reject(i+1, string(original), locate(invalid, "entry", i+1)); err != nil {
			return err
		}
	}
	return nil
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
	for _, name := range listMembers {
		for _, key := range slices.Sorted(maps.Keys(members)) {
			if isArray(members[key]) && strings.EqualFold(key, name) {
				err = json.Unmarshal(members[key], &list)
				delete(members, key)
				others, _ := json.Marshal(members) // they were decoded from JSON
				return list, b.flatten(nil, "", decodeJSON(others), new(int)), err
			}
		}
	}
	return nil, nil, errors.New(`it has no list "files"`)
}

// decodeJSON returns the value of valid JSON.
func decodeJSON(text []byte) (value any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_ = d.Decode(&value) // it is valid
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
// the objects visited so far.
func (b *builder) flatten(fields []field, path string, value any, objects *int) []field {
	object := *objects
	var walk func(path string, value any)
	walk = func(path string, value any) {
		path = path[max(0, len(path)-maxLabel):]
		switch v := value.(type) {
		case nil, bool:
		case map[string]any:
			*objects++
			fields = b.flatten(fields, path+".", v, objects)
		case []any:
			for _, item := range v {
				walk(path, item)
			}
		default:
			text := strings.TrimFunc(fmt.Sprint(v), isBlank)
			fields = append(fields, field{
				fieldName: b.nameOf(path),
				label:     path,
				value:     text,
				member:    true,
				object:    object,
			})
		}
	}
	members, _ := value.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(members)) {
		walk(path+key, members[key])
	}
	return fields
}
