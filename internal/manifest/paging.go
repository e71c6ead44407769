package manifest

import (
	"bytes"
	"encoding/json/jsontext"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"godwit/internal/lazyregexp"
)

// The names of JSON members that describe a page, as returned by [plainKey].
var (
	// envelopeKeys are the objects in which the other members count. Elsewhere, as in npm's dist-tags, they mean other things.
	envelopeKeys = strings.Fields("links meta metadata responsemetadata paging pagination pageinfo page info context result data hits d next")
	linkKeys     = strings.Fields("nextlink odatanextlink nexturl nextpageurl nextpagelink nextpage")
	// moreKeys indicate further entries, unless their value is empty or false.
	moreKeys = append(strings.Fields("continuationtoken nextpagetoken nextcontinuationtoken nexttoken nextcursor nextmarker "+
		"nextoffset hasmore hasnext hasnextpage istruncated"), linkKeys...)
	totalKeys = strings.Fields("totalcount totalresults totalitems totalelements numbermatched matched odatacount")
	// pagedKeys show that "count", "total" and "next" refer to entries, rather than to bytes or releases. CKAN has "help".
	pagedKeys = strings.Fields("limit offset start page perpage pagesize paging pagination hits help")
)

// pageURL matches a reference to a page, as opposed to a version, date or token.
var pageURL = lazyregexp.New(`^(\w+://|\.{0,2}/)|\?.*=|\.json$`)

// plainKey returns the name of a member in lower case and without punctuation.
func plainKey(key string) string { return strings.ReplaceAll(splitWords(key), " ", "") }

// leadsToPage reports whether a member refers to another page, and so is neither a file nor a checksum.
func leadsToPage(m jsonMember) bool {
	key := plainKey(m.key)
	return key == "next" || key == "previous" || slices.Contains(moreKeys, key)
}

// paging describes the members around the entries in a JSON object.
type paging struct {
	values map[string]string
	// entries is the length of the longest array, or -1 if the text is not an object with entries.
	entries int
}

func pagingOf(text []byte) *paging {
	p := &paging{values: map[string]string{}, entries: -1}
	if text = bytes.TrimSpace(text); bytes.HasPrefix(text, []byte("{")) && jsontext.Value(text).IsValid(lenient) {
		p.read(text, p.values, 0)
	}
	if p.entries < 0 || p.values["type"] == "Feature" { // the next link of a STAC item leads to another item
		return &paging{entries: -1}
	}
	return p
}

// read counts the entries in an object, and adds its other members to values.
func (p *paging) read(object []byte, values map[string]string, depth int) {
	for _, m := range membersOf(object) {
		switch key := plainKey(m.key); {
		case key == "links" && m.value[0] == '[' && bytes.Contains(m.value, []byte(`"rel"`)):
			for link := range elementsOf(m.value) {
				readLink(link, "", values)
			}
		case m.value[0] == '[':
			p.entries = max(p.entries, len(slices.Collect(elementsOf(m.value))))
		case m.value[0] != '{':
			values[key] = textOf(m.value)
		case depth < 3 && slices.Contains(envelopeKeys, key):
			values[key] = "true"
			readLink(m.value, key, values)
			p.read(m.value, values, depth+1)
		case depth < 3:
			p.read(m.value, map[string]string{}, depth+1)
		}
	}
}

// readLink adds a link object to values if its relation is "next". HAL and JSON:API give the relation as the object's name.
func readLink(object []byte, relation string, values map[string]string) {
	link := map[string]string{"rel": relation}
	for _, m := range entryMembers(object) {
		if m.value[0] == '"' {
			link[m.key] = textOf(m.value)
		}
	}
	switch {
	case link["rel"] != "next":
	case link["method"] == "POST":
		values["hasmore"] = "true"
	default:
		values["nextlink"], _, _ = strings.Cut(link["href"], "{") // the rest is a template of optional parameters
	}
}

func (p *paging) has(key string) bool { return p.values[key] != "" }

func (p *paging) isSet(key string) bool {
	return !slices.Contains([]string{"", "null", "false", "0", "-1"}, p.values[key])
}

// number returns the greatest value of the given members, or 0.
func (p *paging) number(keys ...string) (greatest int) {
	for _, key := range keys {
		n, _ := strconv.Atoi(p.values[key])
		greatest = max(greatest, n)
	}
	return greatest
}

// nextURL returns the reference to the next page, or "".
func (p *paging) nextURL() string {
	for _, key := range slices.Concat(linkKeys, []string{"next"}) {
		if pageURL().MatchString(p.values[key]) {
			return p.values[key]
		}
	}
	return ""
}

// nextQuery returns the query that repeats the request asked with the page's token, as Nexus and Google expect, or "".
func (p *paging) nextQuery(asked string) string {
	for _, parameter := range [][2]string{{"continuationtoken", "continuationToken"}, {"nextpagetoken", "pageToken"}} {
		if u, err := url.Parse(asked); err == nil && p.isSet(parameter[0]) {
			query := u.Query()
			query.Set(parameter[1], p.values[parameter[0]])
			return "?" + query.Encode()
		}
	}
	return ""
}

// hasMore reports whether the page says that more entries follow. Totals count only on a first page that has no "next",
// because the server's links know better, and a list may grow while it is read.
func (p *paging) hasMore(isFirst bool) bool {
	isPaged := slices.ContainsFunc(pagedKeys, p.has)
	total := p.number(totalKeys...)
	if isPaged {
		total = max(total, p.number("total", "count"))
	}
	switch pages := p.number("totalpages", "lastpage"); {
	case slices.ContainsFunc(moreKeys, p.isSet), isPaged && p.isSet("next"):
		return true
	case !isFirst, p.has("next"), slices.ContainsFunc(moreKeys, p.has):
		return false
	case pages > 0:
		return max(1, p.number("page", "currentpage")) < pages
	}
	return p.entries >= 0 && p.number("start", "offset")+p.entries < total
}

// isPastEnd reports whether the page begins after the last entry. CKAN links to such pages without end.
func (p *paging) isPastEnd() bool {
	return p.number("total") > 0 && p.number("offset") >= p.number("total")
}
