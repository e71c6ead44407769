package address

import (
	"path"
	"strings"
	"unicode"
	"unicode/utf8"

	"godwit/syncs/filter"
	"godwit/transfer/place"
)

// Wildcard is a source whose path contains *, ? or [. The path is split before the first element
// with such a character.
type Wildcard struct {
	// Folder is the part of the source before the first path element with a wildcard, in the same notation as the
	// source.
	Folder string
	// Name is the unescaped remainder of the path after Folder. It is used if the wildcard turns out to be a literal
	// file name.
	Name string
	// HasStar reports whether the pattern contains *.
	HasStar bool

	// pattern is the rest of the path in the syntax of [filter.Filter].
	pattern string
}

var (
	// notWildcards escapes the characters that are special in filter patterns but literal in a source argument.
	notWildcards = strings.NewReplacer(`\`, `\\`, "{", `\{`, "}", `\}`)
	// escapedWildcards converts percent-encoded wildcard characters to filter escapes, so that they
	// match literally.
	escapedWildcards = strings.NewReplacer("%2A", "[*]", "%2a", "[*]", "%3F", `\?`, "%3f", `\?`, "%5B", `\[`, "%5b", `\[`, "%5D", `\]`, "%5d", `\]`,
		"%5C", `\\`, "%5c", `\\`, "%7B", `\{`, "%7b", `\{`, "%7D", `\}`, "%7d", `\}`)
)

// CutWildcard returns the wildcard in a URL, or nil if there is none. A web server URL counts as a wildcard only if it
// contains * and has neither a query nor a fragment.
func CutWildcard(url string) *Wildcard {
	scheme := place.SchemeOf(url)
	_, rest, _ := strings.Cut(url, "://")
	_, below, _ := strings.Cut(rest, "/")
	w := cutWildcard(url, below)
	switch {
	case w == nil || scheme.HasBuckets():
		return w
	case !scheme.Known():
		return nil
	case scheme.TakesHTTPOptions() && (strings.ContainsAny(url, "?#") || !strings.Contains(below, "*")):
		return nil
	}
	w.Name = place.DecodeEscapes(w.Name)
	w.pattern = place.DecodeEscapes(escapedWildcards.Replace(w.pattern))
	return w
}

// CutBucketWildcard returns the wildcard in an object store URL, or nil if there is none. The wildcard may be in the
// bucket name.
func CutBucketWildcard(url string) *Wildcard {
	if !place.SchemeOf(url).HasBuckets() {
		return nil
	}
	_, rest, _ := strings.Cut(url, "://")
	return cutWildcard(url, rest)
}

// CutRemoteWildcard is [CutWildcard] for REMOTE:PATH.
func CutRemoteWildcard(arg string) *Wildcard {
	_, below, _ := strings.Cut(arg, ":")
	return cutWildcard(arg, below)
}

// CutPathWildcard is [CutWildcard] for a local path.
func CutPathWildcard(path string) *Wildcard {
	w := cutWildcard(path, path)
	if w != nil && w.Folder == "" {
		w.Folder = "./"
	}
	return w
}

// cutWildcard splits arg at the first wildcard element in path, which must be a suffix of arg.
func cutWildcard(arg, path string) *Wildcard {
	first := strings.IndexAny(path, "*?[")
	if first < 0 {
		return nil
	}
	name := path[strings.LastIndexByte(path[:first], '/')+1:]
	return &Wildcard{
		Folder:  strings.TrimSuffix(arg, name),
		Name:    name,
		HasStar: strings.Contains(name, "*"),
		pattern: notWildcards.Replace(name),
	}
}

// Filter returns a filter for the matching files and, if recursive is set, for the files in
// matching folders. Only ** matches a slash.
func (w *Wildcard) Filter(recursive bool) *filter.Filter {
	pattern := w.pattern
	if last, size := utf8.DecodeLastRuneInString(pattern); unicode.IsSpace(last) { // filters treat trailing space as a typo
		pattern = pattern[:len(pattern)-size] + "[" + string(last) + "]"
	}
	f := &filter.Filter{Include: []string{"/" + pattern}}
	if !recursive && !strings.Contains(w.pattern, "**") {
		f.Exclude = []string{"/" + strings.Repeat("*/", strings.Count(w.pattern, "/")+1)}
	}
	return f
}

// FolderName returns the name to use for a copy of the folder at url: the folder, repository, bucket or host name.
func FolderName(url string) string {
	if p, e := place.ParseRepoPath(url, ""); place.SchemeOf(url).Repositories && e == nil {
		return place.SafeName(path.Base(path.Join(p.ID, p.Path)))
	}
	at, _ := place.ParseFolder(url, "") // the sync reports an invalid URL
	return place.SafeName(path.Base(path.Join(at.Host(), at.Path())))
}

// SpansFolders reports whether the pattern can match entries below the first level of its folder.
func (w *Wildcard) SpansFolders() bool {
	return strings.Contains(strings.TrimSuffix(w.Name, "/"), "/") || strings.Contains(w.Name, "**")
}
