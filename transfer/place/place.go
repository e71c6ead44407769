package place

import "strings"

// A Place is the parsed URL of a local or remote file or folder. Two Places are equal if their URLs are. The
// zero Place has an empty URL.
//
// The URL's query may contain secrets; see [Place.Redacted].
type Place struct {
	url    string
	scheme *Scheme // nil if unknown
	host   string
	path   string
}

// Of parses a URL without validating or normalizing it. Use it only for URLs that were already validated by [Parse], or that will
// be validated later.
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
		p.host = authority[strings.LastIndexByte(authority, '@')+1:] // strip credentials, since hosts are logged
		p.path = DecodeEscapes(path)
	}
	return p
}

// OfAll calls [Of] for each URL and returns the results.
func OfAll(urls []string) (places []Place) {
	for _, url := range urls {
		places = append(places, Of(url))
	}
	return places
}

// URLs returns the URL of each Place.
func URLs(places []Place) (urls []string) {
	for _, p := range places {
		urls = append(urls, p.url)
	}
	return urls
}

// IsZero reports whether p is the zero Place.
func (p Place) IsZero() bool { return p.url == "" }

// URL returns the URL. It is canonical if p was returned by [Parse].
func (p Place) URL() string { return p.url }

// Redacted returns the URL with secrets removed.
func (p Place) Redacted() string { return RedactLocation(p.url) }

// Scheme returns p's scheme, which describes the supported operations.
func (p Place) Scheme() Scheme {
	if p.scheme == nil {
		return Scheme{}
	}
	return *p.scheme
}

// Host returns the bucket name, or the server and any non-default port. It is empty for a local file.
func (p Place) Host() string { return p.host }

// Path returns the unescaped path. It is absolute, except for object keys. A folder's path ends in a slash,
// or is empty for the root of a bucket.
func (p Place) Path() string { return p.path }

// Name returns the path of a local file, or "bucket/key" for an object.
func (p Place) Name() string {
	if p.Scheme().IsLocal() {
		return p.path
	}
	_, name, _ := strings.Cut(p.url, "://")
	return name
}

// IsFolder reports whether p refers to a folder or prefix.
func (p Place) IsFolder() bool { return NamesFolder(p.url) }

// IsAllBuckets reports whether p is an object store URL without a bucket name, such as "s3://".
func (p Place) IsAllBuckets() bool { return p.Scheme().HasBuckets() && p.Name() == "" }

// Contains reports whether other is equal to or inside the folder p.
func (p Place) Contains(other Place) bool {
	a := p.Scheme()
	b := other.Scheme()
	sameProtocol := a.Name == b.Name || (a.OverHTTP() && a.Over == b.Over)
	return sameProtocol && p.host == other.host && strings.HasPrefix(other.path, p.path)
}

// Below joins the folder p with a relative path; see [BelowURL].
func (p Place) Below(path string) Place { return Of(BelowURL(p.url, path)) }
