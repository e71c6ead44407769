package s3

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

// maxProbes is the maximum number of requests per listing used to detect how the server escapes keys.
const maxProbes = 12

// escaping is a scheme that a server may use to encode keys in a listing requested with encoding-type=url.
type escaping int

const (
	// asQuery is query escaping, as used by AWS: "+" means a space.
	asQuery escaping = iota
	// asPath is path escaping: "+" is literal.
	asPath
	// unescaped means keys are not encoded.
	unescaped
)

func (e escaping) decode(text string) (string, error) {
	switch e {
	case asQuery:
		return url.QueryUnescape(text)
	case asPath:
		return url.PathUnescape(text)
	default:
		return text, nil
	}
}

// keyDecoder decodes the keys of one listing. A response's EncodingType cannot be trusted: some servers declare it but
// do not escape "+" or "%", and others escape without declaring it. If a key is ambiguous, the decoder queries the
// server to find out which decoding exists.
type keyDecoder struct {
	prefix string
	// firstKey returns the first key that starts with name, as encoded by the server, or "".
	firstKey func(name string) (string, error)
	probes   int
	// refuted marks the escapings that were ruled out because they decoded a key incorrectly.
	refuted [unescaped + 1]bool
}

var errBadKey = errors.New("key is malformed or outside the requested prefix")

// decode decodes a listed key. declared indicates whether its page had EncodingType "url". Any error is errBadKey or
// comes from firstKey.
func (d *keyDecoder) decode(text string, declared bool) (string, error) {
	if !strings.ContainsAny(text, "%+") {
		return d.read(unescaped, text)
	}
	names := d.readings(text, declared)
	likely, err := d.likely(text, declared)
	if len(names) == 1 && err == nil {
		return likely, nil
	}
	// Try the longer name first, because a listing with the prefix "a%" would also match the key "a%25".
	if len(names) > 1 && strings.HasPrefix(names[len(names)-1], names[0]) {
		slices.Reverse(names)
	}
	for _, name := range names {
		if d.probes == maxProbes {
			break
		}
		d.probes++
		first, err := d.firstKey(name)
		if err != nil {
			return "", err
		}
		if strings.HasPrefix(first, text) {
			d.learn(text, name)
			return name, nil
		}
	}
	return likely, err // the object may have been deleted since it was listed
}

// candidates returns the escapings that the server may use, the most likely first.
func (d *keyDecoder) candidates(declared bool) []escaping {
	all := []escaping{unescaped, asQuery, asPath}
	if declared {
		all = []escaping{asQuery, asPath, unescaped}
	}
	return slices.DeleteFunc(all, func(e escaping) bool { return d.refuted[e] })
}

// likely returns the most likely decoding of text, without sending a request.
func (d *keyDecoder) likely(text string, declared bool) (string, error) {
	return d.read(d.candidates(declared)[0], text)
}

// readings returns the distinct possible decodings of text, most likely first.
func (d *keyDecoder) readings(text string, declared bool) (names []string) {
	for _, e := range d.candidates(declared) {
		if name, err := d.read(e, text); err == nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (d *keyDecoder) read(e escaping, text string) (string, error) {
	name, err := e.decode(text)
	if err != nil || name == "" || !strings.HasPrefix(name, d.prefix) {
		return "", errBadKey
	}
	return name, nil
}

// learn is called once the listed text is known to stand for the key name. It rules out every escaping scheme that
// decodes text differently, which always leaves at least one.
func (d *keyDecoder) learn(text, name string) {
	for e := range d.refuted {
		if got, _ := d.read(escaping(e), text); got != name {
			d.refuted[e] = true
		}
	}
}
