package place

import "strings"

// A Place is a file or a folder, wherever it is: a URL and its parts. Two places are equal if their URLs
// are. The zero Place is no place, and its URL is empty.
//
// The URL may have a secret query; see [Place.Shown].
type Place struct {
	url    string
	scheme *Scheme // nil if unknown
	host   string
	path   string
}

// Of splits a URL into its parts without checking or changing it. It is for URLs that [Parse] has
// accepted before, perhaps in a version with other rules, and for those that are checked later.
func Of(url string) Place {
	p := Place{url: url}
	name, rest, found := strings.Cut(url, "://")
	if !found {
		return p
	}
	p.scheme = lookUp(name)
	switch p.Scheme().Kind {
	case Local:
		p.path = DecodeEscapes(rest)
	case Bucket:
		p.host, p.path, _ = strings.Cut(rest, "/")
	case Web:
		rest, _, _ = strings.Cut(rest, "?")
		fallthrough
	case FileServer:
		authority, path := cutAuthority(rest)
		p.host = authority[strings.LastIndexByte(authority, '@')+1:] // hosts go into logs, logins must not
		p.path = DecodeEscapes(path)
	}
	return p
}

// OfAll is [Of] for several URLs.
func OfAll(urls []string) (places []Place) {
	for _, url := range urls {
		places = append(places, Of(url))
	}
	return places
}

// URLs returns the URLs of places.
func URLs(places []Place) (urls []string) {
	for _, p := range places {
		urls = append(urls, p.url)
	}
	return urls
}

// IsZero reports whether p is no place.
func (p Place) IsZero() bool { return p.url == "" }

// URL returns the URL, which is canonical if the place comes from [Parse].
func (p Place) URL() string { return p.url }

// Shown returns the URL without its secrets.
func (p Place) Shown() string { return ShownLocation(p.url) }

// Scheme returns the scheme, which says what the place can do.
func (p Place) Scheme() Scheme {
	if p.scheme == nil {
		return Scheme{}
	}
	return *p.scheme
}

// Host returns the server, with its port unless that is the default, or the bucket. It is empty for a
// local file.
func (p Place) Host() string { return p.host }

// Path returns the path without escapes. It is absolute, except for the key of an object. The path of a
// folder ends in a slash, or is the empty prefix of a bucket.
func (p Place) Path() string { return p.path }

// Name returns the name of a local file or an object within its store: the path, or "bucket/key".
func (p Place) Name() string {
	if p.Scheme().IsLocal() {
		return p.path
	}
	_, name, _ := strings.Cut(p.url, "://")
	return name
}

// IsFolder reports whether the URL is that of a folder or a prefix.
func (p Place) IsFolder() bool { return NamesFolder(p.url) }

// IsAllBuckets reports whether the URL is only the scheme of an object store, such as "s3://". The root of
// a remote may be such a place.
func (p Place) IsAllBuckets() bool { return p.Scheme().HasBuckets() && p.Name() == "" }

// Contains reports whether other is the folder p or is below it, however the two are reached.
func (p Place) Contains(other Place) bool {
	a := p.Scheme()
	b := other.Scheme()
	sameProtocol := a.Name == b.Name || (a.OverHTTP() && a.Over == b.Over)
	return sameProtocol && p.host == other.host && strings.HasPrefix(other.path, p.path)
}

// Below returns the place of a relative path in a folder; see [BelowURL].
func (p Place) Below(path string) Place { return Of(BelowURL(p.url, path)) }
