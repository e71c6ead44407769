package azuretest

import (
	"cmp"
	"encoding/hex"
	"encoding/xml"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
)

// element is an XML element with text or children.
type element struct {
	XMLName  xml.Name
	Text     string `xml:",chardata"`
	Children []element
}

func leaf(name, text string) element { return element{XMLName: xml.Name{Local: name}, Text: text} }

func branch(name string, children ...element) element {
	return element{XMLName: xml.Name{Local: name}, Children: children}
}

func (f *Fake) listContainers() *response {
	var items []element
	for _, name := range slices.Sorted(slices.Values(f.containers)) {
		items = append(items, branch("Container", leaf("Name", name)))
	}
	return document(branch("EnumerationResults", branch("Containers", items...), leaf("NextMarker", "")))
}

// compare orders two keys by their UTF-16 code units. In a hierarchical namespace the slash precedes all other characters.
func (f *Fake) compare(a, b string) int {
	if f.Hierarchical {
		return slices.CompareFunc(strings.Split(a, "/"), strings.Split(b, "/"), compareUTF16)
	}
	return compareUTF16(a, b)
}

func compareUTF16(a, b string) int {
	return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
}

func (f *Fake) list(container string, query url.Values) *response {
	prefix := query.Get("prefix")
	marker, err := hex.DecodeString(query.Get("marker"))
	if err != nil {
		return refuse(http.StatusBadRequest, "OutOfRangeInput")
	}
	start := string(marker)
	found := map[string]*stored{} // nil for a common prefix
	for name, s := range f.blobs {
		rest, below := strings.CutPrefix(name, container+"/"+prefix)
		folder, _, nested := strings.Cut(rest, "/")
		if query.Get("delimiter") == "/" && (nested || (f.Hierarchical && s.isFolder())) {
			rest = folder + "/"
			s = nil
		}
		if below && f.compare(prefix+rest, start) >= 0 {
			found[prefix+rest] = s
		}
	}
	asked, _ := strconv.Atoi(query.Get("maxresults"))
	limit := min(cmp.Or(asked, 5000), cmp.Or(f.PageSize, 5000))
	var items []element
	next := ""
	for _, key := range slices.SortedFunc(maps.Keys(found), f.compare) {
		if len(items) == limit {
			next = hex.EncodeToString([]byte(key))
			break
		}
		items = append(items, listed(key, found[key], query.Get("include")))
	}
	return document(branch("EnumerationResults", branch("Blobs", items...), leaf("NextMarker", next)))
}

func listed(key string, s *stored, include string) element {
	if s == nil {
		return branch("BlobPrefix", leaf("Name", key))
	}
	properties := []element{
		leaf("Content-Length", strconv.Itoa(len(s.Data))),
		leaf("Etag", strings.Trim(s.Header.Get("Etag"), `"`)),
	}
	for _, name := range []string{"Last-Modified", "Content-Type", "Content-MD5"} {
		properties = append(properties, leaf(name, s.Header.Get(name)))
	}
	properties = append(properties, leaf("BlobType", s.Header.Get("X-Ms-Blob-Type")))
	if status := s.Header.Get("X-Ms-Copy-Status"); status != "" && strings.Contains(include, "copy") {
		properties = append(properties, leaf("CopyStatus", status))
	}
	var metadata []element
	for name, values := range s.Header {
		if name, found := strings.CutPrefix(name, metaPrefix); found && strings.Contains(include, "metadata") {
			metadata = append(metadata, leaf(s.spelling(name), values[0]))
		}
	}
	return branch("Blob", leaf("Name", key), branch("Properties", properties...), branch("Metadata", metadata...))
}

func (f *Fake) listTags(name string) *response {
	s := f.blobs[name]
	if s == nil {
		return refuse(http.StatusNotFound, "BlobNotFound")
	}
	var tags []element
	for _, key := range slices.Sorted(maps.Keys(s.Tags)) {
		tags = append(tags, branch("Tag", leaf("Key", key), leaf("Value", s.Tags.Get(key))))
	}
	return document(branch("Tags", branch("TagSet", tags...)))
}

func (f *Fake) listBlocks(c call) *response {
	staged := f.staged[c.name]
	if f.blobs[c.name] == nil && staged == nil {
		return refuse(http.StatusNotFound, "BlobNotFound")
	}
	var list struct {
		XMLName     xml.Name `xml:"BlockList"`
		Committed   []block  `xml:"CommittedBlocks>Block"`
		Uncommitted []block  `xml:"UncommittedBlocks>Block"`
	}
	s := cmp.Or(f.blobs[c.name], &stored{})
	which := c.query.Get("blocklisttype")
	if which != "uncommitted" {
		list.Committed = s.blocks
	}
	if which != "committed" {
		for _, id := range slices.Sorted(maps.Keys(staged)) {
			list.Uncommitted = append(list.Uncommitted, block{Name: id, Size: len(staged[id])})
		}
	}
	resp := document(list)
	resp.header["Etag"] = s.Header["Etag"]
	return resp
}
