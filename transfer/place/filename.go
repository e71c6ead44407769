package place

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"godwit/transfer/chars"
)

const fallbackName = "download"

// WithName returns the location with the given name in the same folder as p.
func (p Place) WithName(name string) Place {
	folder := p.url[:strings.LastIndexByte(p.url, '/')+1]
	return Of(folder).Below(name)
}

// FileName returns a file name for a URL: the last segment of its path, or "download". The name is sanitized with
// [SafeName].
func FileName(rawURL string) string {
	scheme := SchemeOf(rawURL)
	if path, ok := FilePath(rawURL); ok {
		return SafeName(path)
	} else if scheme.HasBuckets() {
		return SafeName(rawURL)
	}
	_, rest, found := strings.Cut(rawURL, "://")
	if scheme.ServesFiles() {
		_, path, _ := strings.Cut(rest, "/")
		rest = "/" + pathOnServer(scheme, path)
	}
	if !found {
		rest = rawURL
	}
	_, target := cutAuthority(rest)
	if i := strings.IndexAny(target, "?#"); i >= 0 {
		target = target[:i]
	}
	segment := target[strings.LastIndexByte(target, '/')+1:]
	return SafeName(unescapeIfValid(segment))
}

// maxHashedStem limits the stem of a hashed name, in bytes, so that the hash and an extension still fit.
const maxHashedStem = 200

// HashedName returns a file name with a hash of key before its extension.
func HashedName(name, key string) string {
	stem := name
	extension := ""
	if dot := strings.LastIndexByte(name, '.'); dot > 0 && len(name)-dot <= len(".parquet") {
		stem = strings.TrimSuffix(name[:dot], ".tar")
		extension = name[len(stem):]
	}
	sum := sha256.Sum256([]byte(key))
	return fmt.Sprintf("%s-%x%s", chars.Cut(stem, maxHashedStem), sum[:6], extension)
}

// NameInFolder returns the name that a copy of the file gets in a folder, or "" if the file has no name. Files on web
// servers use [FileName]; all others keep their exact name.
func (p Place) NameInFolder() string {
	if p.Scheme().TakesHTTPOptions() {
		return FileName(p.url)
	}
	name := p.path[strings.LastIndexByte(p.path, '/')+1:]
	if name == "." || name == ".." {
		return ""
	}
	return name
}

// SafeName converts an untrusted name to a valid file name: one component of at most 255 bytes,
// never hidden. Everything before a separator is removed, as are leading dots. Bytes that are not
// UTF-8 are percent-encoded.
func SafeName(name string) string {
	name = chars.EscapeInvalid(name)
	name = name[strings.LastIndexFunc(name, separator)+1:]
	name = strings.Map(func(r rune) rune {
		if chars.Unprintable(r) {
			return -1
		}
		return r
	}, name)
	name = shorten(strings.TrimLeft(name, ". "))
	name = strings.TrimRight(name, ". ")
	return cmp.Or(name, fallbackName)
}

// SafePath sanitizes a path that comes from a document, so that the path stays below its folder. A
// path that is empty or ends in a slash gets the [FileName] of rawURL.
func SafePath(name, rawURL string) string {
	var path []string
	for part := range strings.SplitSeq(name, "/") {
		if strings.Trim(part, ". ") != "" {
			path = append(path, SafeName(part))
		}
	}
	if len(path) == 0 || strings.HasSuffix(name, "/") {
		path = append(path, FileName(rawURL))
	}
	return strings.Join(path, "/")
}

// maxExtension is the maximum length in bytes of a suffix that counts as an extension, such as
// ".tar.gz".
const maxExtension = 20

// shorten truncates a long name but keeps its extension, which indicates the type of the file.
func shorten(name string) string {
	if len(name) <= maxName {
		return name
	}
	tail := name[len(name)-maxExtension:]
	dot := strings.LastIndexByte(tail, '.')
	if dot < 0 {
		return chars.Cut(name, maxName)
	}
	inner := strings.LastIndexByte(tail[:dot], '.')
	if strings.HasSuffix(tail[:dot], ".tar") {
		dot = inner
	}
	return chars.Cut(name, maxName-len(tail[dot:])) + tail[dot:]
}

// programs lists the extensions of server-side scripts, whose names say nothing about the files that they serve.
// generic lists names that are too generic to identify a file.
var (
	programs = []string{"php", "php3", "php5", "asp", "aspx", "ashx", "jsp", "cgi", "pl", "py", "do", "action", "dll", "cfm", "axd"}
	generic  = []string{"download", "downloads", "get", "getfile", "get-file", "file", "files", "dl", "fetch", "export", "attachment", "content", "raw", "view", "open", "uc"}
)

// Nameless reports whether a URL does not name its file. Such a URL ends in a slash, in the name of
// a server-side program, or in a generic word like "download".
func Nameless(rawURL string) bool {
	name := strings.ToLower(FileName(rawURL))
	stem, extension, found := strings.Cut(name, ".")
	if found {
		return slices.Contains(programs, extension)
	}
	return slices.Contains(generic, stem) || (strings.Contains(rawURL, "?") && !SchemeOf(rawURL).ServesFiles())
}
