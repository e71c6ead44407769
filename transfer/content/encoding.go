package content

import (
	"path"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// AnyEncoding is a wildcard that matches any content coding.
const AnyEncoding = "*"

// encodingsByExtension maps file extensions to the content codings they imply.
var encodingsByExtension = map[string]string{
	".gz":   "gzip",
	".gzip": "gzip",
	".tgz":  "gzip",
	".bam":  "gzip",
	".bgz":  "gzip",
	".svgz": "gzip",
	".br":   "br",
	".zst":  "zstd",
	".zstd": "zstd",
	".tzst": "zstd",
	".zz":   "deflate",
	".z":    "compress",
}

// EncodingOfName returns the content coding implied by a file name's extension, or "".
func EncodingOfName(name string) string {
	return encodingsByExtension[strings.ToLower(path.Ext(name))]
}

// ExtraEncoding returns the compression that must be undone to get the file from the response, or "". encoding comes
// from the response's [Validator], asked is the requested URL, and kept is the coding that the destination should keep.
//
// Servers often label an archive with its own compression, which is then part of the file. They also send values such
// as "utf-8", which browsers ignore.
func (r *Response) ExtraEncoding(encoding, asked, kept string) string {
	if encoding == "" || kept == AnyEncoding {
		return ""
	}
	var codings []string
	for coding := range strings.SplitSeq(strings.ReplaceAll(encoding, "x-", ""), ", ") {
		if slices.Contains([]string{"gzip", "br", "zstd", "deflate", "compress"}, coding) {
			codings = append(codings, coding)
		}
	}
	extra := strings.Join(codings, ", ")
	ofFile := []string{kept, EncodingOfName(place.FileName(asked))}
	// Use the response's file name only if the URL has no extension. A redirect from a.csv to a.csv.gz is still saved
	// as a.csv, so it must not count as an archive.
	if place.Nameless(asked) || path.Ext(place.FileName(asked)) == "" {
		ofFile = append(ofFile, EncodingOfName(AnswerName(*r, asked)))
	}
	if slices.Contains(ofFile, extra) {
		return ""
	}
	return extra
}
