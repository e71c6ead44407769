package s3

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

// maxProbes bounds the requests with which one listing finds out how its server escapes keys.
const maxProbes = 12

// escaping is a way in which servers write the keys of a listing that was requested with
// encoding-type=url.
type escaping int

const (
	// asQuery is the way of AWS: "+" is a space.
	asQuery escaping = iota
	// asPath has percent escapes, and "+" is itself.
	asPath
	// unescaped has no escapes.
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

// keyDecoder decodes the keys of one listing. The EncodingType of a response cannot be trusted: some
// servers declare it and do not escape "+" or "%", and others escape without declaring it. If a key has
// several readings, the decoder asks the server which one it has.
type keyDecoder struct {
	prefix string
	// firstKey returns the first key that begins with a name, as the server writes it, or "".
	firstKey func(name string) (string, error)
	probes   int
	// refuted has the escapings that have misread a key.
	refuted [unescaped + 1]bool
}

var errBadKey = errors.New("key is malformed or outside the requested prefix")

// decode returns the key that a text stands for. declared is set if its page has the EncodingType url.
// The error is errBadKey or one of firstKey.
func (d *keyDecoder) decode(text string, declared bool) (string, error) {
	if !strings.ContainsAny(text, "%+") {
		return d.read(unescaped, text)
	}
	names := d.readings(text, declared)
	likely, err := d.likely(text, declared)
	if len(names) == 1 && err == nil {
		return likely, nil
	}
	// The listing for "a%" also has the key "a%25", so ask for the longer name first.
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
	return likely, err // the object may have been deleted meanwhile
}

// candidates returns the escapings that the server may use, the most likely first.
func (d *keyDecoder) candidates(declared bool) []escaping {
	all := []escaping{unescaped, asQuery, asPath}
	if declared {
		all = []escaping{asQuery, asPath, unescaped}
	}
	return slices.DeleteFunc(all, func(e escaping) bool { return d.refuted[e] })
}

// likely returns the key that a text most likely stands for, without a request.
func (d *keyDecoder) likely(text string, declared bool) (string, error) {
	return d.read(d.candidates(declared)[0], text)
}

// readings returns the different keys that a text may stand for, the most likely first.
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

// learn refutes the escapings that do not read a text as the name that the server has confirmed. The
// escaping that has produced the name remains.
func (d *keyDecoder) learn(text, name string) {
	for e := range d.refuted {
		if got, _ := d.read(escaping(e), text); got != name {
			d.refuted[e] = true
		}
	}
}
