package manifest

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// looksLikePrefetchList reports whether text is the XML document that a Windows ContentPrefetcher fetches from its
// IndirectContentUri. The schema capitalizes the name of the root element, but the documented example does not.
func looksLikePrefetchList(text []byte) bool {
	head := text[:min(len(text), 4096)]
	return bytes.HasPrefix(bytes.TrimSpace(head), []byte("<")) && bytes.Contains(bytes.ToLower(head), []byte("<prefetchuris"))
}

func (b *builder) parsePrefetchList(text []byte) error {
	uris, err := xmlEntries[string](text, "uri")
	if err != nil {
		return fmt.Errorf("cannot parse XML: %w", err)
	}
	for i, uri := range uris {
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

// listMembers are the JSON keys that may hold the array of files, in order of preference.
var listMembers = []string{"files", "urls", "items", "entries"}

// parseJSON parses an array of URLs or objects, optionally wrapped in an object, or a sequence of objects as in JSON
// Lines.
func (b *builder) parseJSON(text []byte) error {
	text = bytes.TrimRightFunc(text, unicode.IsSpace)
	list, errorOffset := splitDocuments(text)
	unit := "entry"
	damaged := errorOffset >= 0 && (looksLikeJSONLines(text) || beginsWithObjects(text)) // for example, Python writes NaN
	var algorithm []field
	switch {
	case damaged:
		unit = "line"
		list = slices.Collect(bytes.Lines(text))
	case errorOffset >= 0:
		return fmt.Errorf("cannot parse JSON: invalid syntax on line %d", bytes.Count(text[:errorOffset], newline)+1)
	case len(list) == 1:
		var err error
		if list, algorithm, err = b.findList(list[0]); err != nil {
			return err
		}
	}
	for _, entry := range list {
		b.lines++
		var invalid error
		switch {
		case damaged && isBlankOrComment(entry):
		case len(list) > 1 && len(entry) > maxEntry: // a single document may hold the whole list
			invalid = errOverlong("an entry")
		case damaged && !jsontext.Value(entry).IsValid(lenient):
			invalid = errors.New("invalid JSON")
		default:
			members := entryMembers(bytes.TrimSpace(entry))
			if len(list) == 1 { // the entry may be a whole page
				members = slices.DeleteFunc(members, leadsToPage)
			}
			invalid = b.add(b.lines, append(b.flatten(members), algorithm...))
		}
		if invalid != nil {
			if err := b.reject(b.lines, string(entry), locate(invalid, unit, b.lines)); err != nil {
				return err
			}
		}
	}
	return nil
}

// entryMembers returns an entry's members. A bare string is treated as a "url" member.
func entryMembers(entry []byte) []jsonMember {
	switch entry[0] {
	case '"':
		return []jsonMember{{"url", entry}}
	case '{':
		return membersOf(entry)
	}
	return nil
}

// looksLikeJSONLines reports whether text has several lines and the first or second looks like a JSON object.
func looksLikeJSONLines(text []byte) bool {
	text = bytes.TrimSpace(text)
	lines := bytes.SplitN(text, []byte("\n"), 3)
	return len(lines) > 1 && text[0] == '{' && slices.ContainsFunc(lines[:2], func(line []byte) bool {
		return bytes.HasPrefix(line, []byte("{")) && bytes.HasSuffix(bytes.TrimSpace(line), []byte("}"))
	})
}

// beginsWithObjects reports whether at least half of the first lines are JSON objects. This recognizes JSON Lines that
// start with a log line, or with the partial line of a split file.
func beginsWithObjects(text []byte) bool {
	const sample = 20
	var objects, others int
	for line := range bytes.Lines(text) {
		switch {
		case objects+others == sample:
			return objects >= others
		case line[0] == '{' && jsontext.Value(line).IsValid(lenient):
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

// findList returns the list of entries in a single JSON document, along with any fields that specify the digest
// algorithm for all entries.
func (b *builder) findList(document []byte) (list [][]byte, algorithm []field, err error) {
	if document[0] == '[' {
		return slices.Collect(elementsOf(document)), nil, nil
	}
	members := slices.DeleteFunc(entryMembers(document), leadsToPage)
	findArray := func(name string) int {
		return slices.IndexFunc(members, func(m jsonMember) bool { return m.value[0] == '[' && strings.EqualFold(m.key, name) })
	}
	names := listMembers
	chosen, inner, isNested := strings.Cut(b.options.URLColumn, ".")
	if chosen != "" && findArray(chosen) >= 0 {
		if !isNested {
			return [][]byte{document}, nil, nil // JSON Lines with one line
		}
		names = []string{chosen}
		b.options.URLColumn = inner
	}
	for _, name := range names {
		if i := findArray(name); i >= 0 {
			list = slices.Collect(elementsOf(members[i].value))
			return list, b.readOuter(slices.Delete(members, i, i+1)), nil
		}
	}
	if chosen != "" {
		return [][]byte{document}, nil, nil
	}
	return [][]byte{document}, nil, b.checkOnlyEntry(b.flatten(members), bytes.Contains(document, newline))
}

// readOuter examines the other members of the JSON object that contains the list of files. It returns those that name
// the digest algorithm for all files, and warns about checksums and additional URL lists, which are ignored.
func (b *builder) readOuter(members []jsonMember) (algorithm []field) {
	for _, f := range b.flatten(members) {
		switch {
		case f.role == roleAlgorithm:
			f.object = 0
			algorithm = append(algorithm, f)
		case isSource(f.value) && (f.column > 0 || f.item != "") && b.options.URLColumn == "":
			b.warnOfURLs(f)
		default:
			b.warnIfDigest(f)
		}
	}
	return algorithm
}

// checkOnlyEntry returns an error if a JSON document without a list of files cannot be treated as a single entry. A
// GitHub release is an example: its top-level "url" points to metadata, and its files are in a nested array.
func (b *builder) checkOnlyEntry(fields []field, indented bool) error {
	nested := ""
	for _, f := range fields {
		isNestedURL := f.item != "" && f.hasSourceURL()
		if isNestedURL && (nested == "" || promisesFile(f.label)) {
			nested = f.label
		}
	}
	sources := b.usualSources(fields)
	hasOwnURL := slices.ContainsFunc(sources, func(i int) bool { return fields[i].item == "" })
	switch {
	case nested != "" && (hasOwnURL || indented):
		return fmt.Errorf(`JSON has no "files" list; select the URL field, for example with --url-column %.60q`, nested)
	case len(sources) == 0 && indented:
		return errors.New(`JSON has no "files" list`)
	}
	return nil
}

const (
	// maxLabel is the maximum length of a JSON member path in bytes. Longer paths are truncated at the front.
	maxLabel = 200
	// maxDepth limits the nesting depth that is parsed, because each level rescans its text.
	maxDepth = 100
	// maxNumbers bounds the memory used by large numeric arrays. Once an entry has this many fields, further numbers in
	// arrays are ignored.
	maxNumbers = 1 << 16
)

// flatten returns a field, labeled with its path, for each string and number in an object that may be relevant to a
// download.
func (b *builder) flatten(members []jsonMember) (fields []field) {
	var objects int32
	var walk func(f field, value []byte, depth int)
	walk = func(f field, value []byte, depth int) {
		switch c := value[0]; {
		case c == 'n', c == 't', c == 'f', depth > maxDepth:
		case c == '{':
			objects++
			inner := field{object: objects, item: f.item}
			if f.column > 0 && len(f.item) < maxLabel {
				inner.item += strconv.Itoa(int(objects)) + "."
			}
			for _, m := range membersOf(value) {
				walk(b.labeled(inner, f.label+"."+m.key), m.value, depth+1)
			}
		case c == '[' && f.role == roleOther && bytes.IndexByte(value, '"') < 0: // only numbers, such as coordinates
		case c == '[':
			f.column = 0
			for element := range elementsOf(value) {
				f.column++
				walk(f, element, depth+1)
			}
		case c == '"' || (f.role != roleOther && (f.column == 0 || len(fields) < maxNumbers)):
			f.value = strings.TrimFunc(textOf(value), isBlank)
			if f.role != roleOther || isSource(f.value) || LooksLikeDigest(f.value) {
				fields = append(fields, f)
			}
		}
	}
	for _, m := range members {
		walk(b.labeled(field{}, m.key), m.value, 0)
	}
	return fields
}

// labeled returns a copy of f that is marked as a JSON member with the given path.
func (b *builder) labeled(f field, path string) field {
	f.label = path[max(0, len(path)-maxLabel):]
	f.fieldName = b.nameOf(f.label)
	f.member = true
	return f
}
