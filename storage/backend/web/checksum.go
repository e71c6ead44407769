package web

import (
	"encoding/base64"
	"net/http"
	"strings"

	"godwit/internal/network/answers"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// checksumOf is the digest of the whole content that a server sends along with an
// accepted answer, the cheapest if there are several. What is unknown or malformed is
// ignored.
func checksumOf(h http.Header, r *backend.Response) content.Checksum {
	if encodingOf(h) != "" {
		// Something between us and whoever made the digest may have encoded it.
		return content.Checksum{}
	}
	sums := digests{}
	sums.addList(h["Repr-Digest"])
	if encodingOf(http.Header{"Content-Encoding": h["X-Goog-Stored-Content-Encoding"]}) == "" {
		// Else it is of the compressed object, which was decoded on the way.
		sums.addList(h["X-Goog-Hash"])
	}
	if r.Offset != 0 || r.Length != r.Size {
		return content.ServerChecksum(sums) // the others may be of the part alone
	}
	sums.addList(h["Digest"])
	sums.addList(h["Content-Digest"])
	sums.add("md5", h.Get("Content-Md5"))
	if !strings.EqualFold(h.Get("X-Amz-Checksum-Type"), "COMPOSITE") {
		// A digest of digests ends in -N, which is no base64, where the type is not told.
		for name := range h {
			if algorithm, found := strings.CutPrefix(name, answers.ChecksumPrefix); found {
				sums.add(algorithm, h.Get(name))
			}
		}
	}
	return content.ServerChecksum(sums)
}

// linkedChecksum returns the SHA-256 that a redirect of a Hugging Face hub announces for its target,
// or the zero value.
func linkedChecksum(h http.Header) content.Checksum {
	sum, _ := content.DecodeChecksum("sha256", strings.Trim(h.Get("X-Linked-Etag"), `"`))
	return sum
}

// digests are by the names of their algorithms.
type digests map[string][]byte

// addList takes in fields like "sha-256=BASE64,md5=BASE64"; structured ones have
// colons around the value (RFC 9530).
func (d digests) addList(fields []string) {
	for _, field := range fields {
		for member := range strings.SplitSeq(field, ",") {
			name, value, _ := strings.Cut(member, "=")
			value, _, _ = strings.Cut(value, ";")
			d.add(name, strings.Trim(strings.TrimSpace(value), ":"))
		}
	}
}

func (d digests) add(name, value string) {
	name = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(name)), "-", "")
	if name == "sha" {
		name = "sha1"
	}
	if sum, err := base64.StdEncoding.DecodeString(strings.TrimSpace(value)); err == nil && len(sum) > 0 {
		d[name] = sum
	}
}
