package place

import (
	"net/url"
	"strings"

	"godwit/transfer/errcode"
)

// Parse validates a file or folder URL with any scheme and returns a Place with the canonical URL. Errors name the
// field and never include the URL.
func Parse(raw, field string) (Place, *errcode.Error) {
	var canonical string
	var err *errcode.Error
	switch scheme := SchemeOf(raw); scheme.Kind {
	case Local:
		canonical, err = normalizeLocal(raw, field)
	case Bucket:
		canonical, err = normalizeObject(raw, field)
	case FileServer:
		canonical, err = normalizeFile(raw, field)
	default:
		canonical, err = normalizeURL(raw, field, Scheme.Known)
	}
	if err != nil {
		return Place{}, err
	}
	return Of(canonical), nil
}

// ParseFolder is like [Parse], but treats the URL as a folder even if it does not end in a slash.
func ParseFolder(raw, field string) (Place, *errcode.Error) {
	l, err := Parse(raw, field)
	if err != nil || l.IsFolder() {
		return l, err
	}
	path, query := cutQuery(l.url)
	return Parse(path+"/"+query, field)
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
	path := folder
	query := ""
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

// NamesFolder reports whether url, which need not be valid or canonical, refers to a folder: its path ends in a slash,
// or it names only a bucket or repository.
func NamesFolder(url string) bool {
	if SchemeOf(url).HasBuckets() && !strings.Contains(NameInStore(url), "/") {
		return true
	}
	if SchemeOf(url).Repositories {
		if p, e := ParseRepoPath(url, ""); e == nil && p.Path == "" {
			return true
		}
	}
	path, _ := cutQuery(url)
	return strings.HasSuffix(path, "/")
}

// ParseSource is like [Parse], but for the URL of a source file, which may have any scheme.
func ParseSource(raw, field string) (Place, *errcode.Error) {
	if SchemeOf(raw).IsStore() {
		return ParseStored(raw, field)
	}
	url, err := NormalizeRemote(raw, field)
	if err != nil && err.Code == errcode.URLScheme {
		err.Message = "URL must start with " + Prefixes(Scheme.Known)
	}
	return Of(url), err
}

// KeepsCredentials reports whether the credentials for one URL (from) may be sent to another URL
// (to). Both must have the same origin, except that the second URL may add TLS.
func KeepsCredentials(from, to string) bool {
	a, errA := Parse(from, "")
	b, errB := Parse(to, "")
	if errA != nil || errB != nil || a.host != b.host {
		return false
	}
	addsTLS := b.scheme.TLS && b.scheme.Name == a.scheme.Name+"s"
	return a.scheme == b.scheme || addsTLS
}
