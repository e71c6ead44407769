package web

import (
	"encoding/base64"
	"net/http"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// checksumOf returns the whole content's digest from the headers of an accepted response. If there are several, it
// returns the cheapest to compute. Unknown and malformed digests are ignored.
func checksumOf(h http.Header, r *backend.Response) content.Checksum {
	if encodingOf(h) != "" {
		// An intermediary may have encoded the content after the digest was computed.
		return content.Checksum{}
	}
	sums := digests{}
	sums.addList(h["Repr-Digest"])
	if encodingOf(http.Header{"Content-Encoding": h["X-Goog-Stored-Content-Encoding"]}) == "" {
		// X-Goog-Hash is usable only if the object is stored without an encoding. Otherwise the
		// hash covers the compressed object, which was decoded in transit.
		sums.addList(h["X-Goog-Hash"])
	}
	if r.Offset != 0 || r.Length != r.Size {
		return content.ServerChecksum(sums) // the other digests may cover only this range
	}
	sums.addOfMessage(h)
	if !strings.EqualFold(h.Get("X-Amz-Checksum-Type"), "COMPOSITE") {
		// A composite digest is rejected even without the type header, because its suffix -N is not
		// valid base64.
		for name := range h {
			if algorithm, found := strings.CutPrefix(name, network.ChecksumPrefix); found {
				sums.add(algorithm, h.Get(name))
			}
		}
	}
	return content.ServerChecksum(sums)
}

// linkedChecksum returns the target's SHA-256 from a Hugging Face Hub redirect, or the zero value.
func linkedChecksum(h http.Header) content.Checksum {
	sum, _ := content.DecodeChecksum("sha256", strings.Trim(h.Get("X-Linked-Etag"), `"`))
	return sum
}

// digests maps algorithm names to digests.
type digests map[string][]byte

// addOfMessage adds the digests from headers that describe only the response body, which may be just a range of the
// file.
func (d digests) addOfMessage(h http.Header) {
	d.addList(h["Digest"])
	d.addList(h["Content-Digest"])
	d.add("md5", h.Get("Content-Md5"))
}

// addList adds fields like "sha-256=BASE64,md5=BASE64". Structured fields have colons around the
// value (RFC 9530).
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
