package place

import (
	"net/url"
	"strings"

	"godwit/transfer/errcode"
)

// Location is a parsed URL of a file or a folder.
type Location struct {
	Scheme Scheme
	// Host is the server, with its port unless that is the default, or the bucket. It is empty for a
	// local file.
	Host string
	// Path has no escapes. It is absolute, except for the key of an object. The path of a folder ends
	// in a slash, or is the empty prefix of a bucket.
	Path string

	url string
}

// String returns the canonical URL. Parsing it returns the same Location.
func (l Location) String() string { return l.url }

// Name returns the name of a local file or an object within its store.
func (l Location) Name() string {
	if l.Scheme.HasBuckets() {
		return l.Host + "/" + l.Path
	}
	return l.Path
}

// IsFolder reports whether the URL is that of a folder or a prefix.
func (l Location) IsFolder() bool { return NamesFolder(l.url) }

// Parse parses the URL of a file or a folder with any scheme. Errors name the field and never repeat
// the URL.
func Parse(raw, field string) (Location, *errcode.Error) {
	scheme := SchemeOf(raw)
	_, rest, _ := strings.Cut(raw, "://")
	switch scheme.Kind {
	case Local:
		return parseLocal(scheme, rest, field)
	case Bucket:
		return parseBucket(scheme, rest, field)
	case FileServer:
		return onServer(normalizeFile(raw, field))
	}
	return onServer(normalizeURL(raw, field, Scheme.Known))
}

// ParseFolder is [Parse] for a URL that names a folder whether or not it ends in a slash.
func ParseFolder(raw, field string) (Location, *errcode.Error) {
	l, err := Parse(raw, field)
	if err != nil || l.IsFolder() {
		return l, err
	}
	path, query := cutQuery(l.url)
	return Parse(path+"/"+query, field)
}

// onServer splits a canonical URL that has a host.
func onServer(canonical string, err *errcode.Error) (Location, *errcode.Error) {
	if err != nil {
		return Location{}, err
	}
	withoutQuery, _ := cutQuery(canonical)
	_, rest, _ := strings.Cut(withoutQuery, "://")
	host, path := cutAuthority(rest)
	return Location{Scheme: SchemeOf(canonical), Host: host, Path: DecodeEscapes(path), url: canonical}, nil
}

// cutQuery splits a URL before its query, if its scheme has queries.
func cutQuery(url string) (path, query string) {
	if i := strings.IndexByte(url, '?'); i >= 0 && SchemeOf(url).TakesHTTPOptions() {
		return url[:i], url[i:]
	}
	return url, ""
}

// ParentURL returns the URL of the folder above a folder, with the folder's query. It returns false for
// the root of a server or of the file system.
func ParentURL(folder string) (parent string, ok bool) {
	path, query := folder, ""
	if !SchemeOf(folder).IsLocal() {
		path, query = cutQuery(folder)
	}
	path = strings.TrimSuffix(path, "/")
	slash := strings.LastIndexByte(path, '/')
	if slash < strings.Index(path, "://")+len("://") {
		return "", false
	}
	return path[:slash+1] + query, true
}

// BelowURL returns the URL of a relative path below a folder, with the folder's query. The folder's
// path ends in a slash. The relative path has slashes and no escapes.
func BelowURL(folder, name string) string {
	switch SchemeOf(folder).Kind {
	case Local:
		return folder + escapeLocal(name)
	case Bucket:
		return folder + name
	}
	segments := strings.Split(name, "/")
	for i := range segments {
		segments[i] = url.PathEscape(segments[i])
	}
	path, query := cutQuery(folder)
	return path + strings.Join(segments, "/") + query
}

// NamesFolder reports whether a URL, which need not be valid or canonical, is that of a folder: its
// path ends in a slash, or it names only a bucket or a repository.
func NamesFolder(url string) bool {
	if name, ok := ObjectName(url); ok && !strings.Contains(name, "/") {
		return true
	}
	if SchemeOf(url).Hub {
		if p, e := ParseRepoPath(url, ""); e == nil && p.Path == "" {
			return true
		}
	}
	path, _ := cutQuery(url)
	return strings.HasSuffix(path, "/")
}

// NormalizeSource returns the canonical URL of a file that can be read, with any scheme.
func NormalizeSource(raw, field string) (string, *errcode.Error) {
	if !SchemeOf(raw).IsStore() {
		url, err := NormalizeRemote(raw, field)
		if err != nil && err.Code == errcode.URLScheme {
			err.Message = "the URL must begin with " + Prefixes(Scheme.Known)
		}
		return url, err
	}
	place, err := ParseLocation(raw, field)
	return place.String(), err
}

// KeepsCredentials reports whether the credentials for one URL (from) may be sent to another URL
// (to). Both must have the same origin, except that the second URL may add TLS.
func KeepsCredentials(from, to string) bool {
	a, errA := Parse(from, "")
	b, errB := Parse(to, "")
	if errA != nil || errB != nil || a.Host != b.Host {
		return false
	}
	return a.Scheme.Name == b.Scheme.Name || b.Scheme.TLS && b.Scheme.Name == a.Scheme.Name+"s"
}
