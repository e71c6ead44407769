package content

import (
	"path"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// AnyEncoding stands for whichever content coding a server sends.
const AnyEncoding = "*"

// encodingsByExtension has the content codings that file names announce.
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

// EncodingOfName returns the content coding that the extension of a file name announces, or "".
func EncodingOfName(name string) string {
	return encodingsByExtension[strings.ToLower(path.Ext(name))]
}

// ExtraEncoding returns the compression that must be undone to get the file from a response to the URL asked, or "".
// Encoding is that of the response's [Validator], and kept is the coding that the destination is meant to hold.
//
// Servers label archives with their compression, which is then part of the file. They also send values
// such as "utf-8", which browsers ignore.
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
	// A redirect from a.csv to a.csv.gz does not make the file an archive, which would be saved as a.csv.
	if place.Nameless(asked) || path.Ext(place.FileName(asked)) == "" {
		ofFile = append(ofFile, EncodingOfName(AnswerName(*r, asked)))
	}
	if slices.Contains(ofFile, extra) {
		return ""
	}
	return extra
}
