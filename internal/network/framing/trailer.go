package framing

import (
	"slices"
	"strings"
)

// maxTrailer is the maximum size of a forwarded trailer in bytes. Package net/http rejects a trailer that does not fit
// in its buffer.
const maxTrailer = 2 << 10

// isDigest reports whether a header field holds a content digest.
func isDigest(name string) bool {
	return slices.Contains([]string{"repr-digest", "content-digest", "digest", "content-md5"}, strings.ToLower(name))
}

// announcedDigests returns the digest field names listed in a Trailer header value.
func announcedDigests(value string) []string {
	var names []string
	for name := range strings.SplitSeq(value, ",") {
		if name = strings.Trim(name, " \t"); isDigest(name) {
			names = append(names, name)
		}
	}
	return names
}

// appendDigests appends the digest fields of a trailer to out. All other lines are skipped, even if they are malformed.
func appendDigests(out, lines []byte) ([]byte, error) {
	start := len(out)
	for line := range strings.Lines(string(lines)) {
		name, value, _ := strings.Cut(line, ":")
		if name = strings.TrimRight(name, " \t"); isDigest(name) {
			out = append(out, name+":"+withoutControls(value)+"\r\n"...)
		}
	}
	if len(out)-start > maxTrailer {
		return nil, invalid("trailer digests exceed %d bytes", maxTrailer)
	}
	return out, nil
}
