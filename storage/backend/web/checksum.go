package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"path"
	"slices"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// checksum returns the whole content's digest from the headers of the hop's accepted response, or of a redirect that
// led to it. If there are several, it returns the cheapest to compute. Unknown and malformed digests are ignored.
func (h *hop) checksum(header http.Header, r *backend.Response) content.Checksum {
	if encodingOf(header) != "" {
		// An intermediary may have encoded the content after the digest was computed.
		return content.Checksum{}
	}
	sums := digests{}
	// In the response to an upload or to a request for a checksum file, these headers may describe the artifact.
	if isRead := h.method == http.MethodGet || h.method == http.MethodHead; isRead && !isChecksumFile(h.requested.Path) {
		for _, redirect := range h.earlier {
			if sum := content.RepositoryChecksum(HubTag(redirect.header, redirect.header.Get("X-Linked-Etag")), r.Size); sum.Digits != "" {
				return sum
			}
			sums.addOfArtifact(redirect.header, r.Size)
		}
		sums.addOfArtifact(header, r.Size)
	}
	sums.addOfResponse(header, r)
	return content.ServerChecksum(sums)
}

// HubTag converts the ETag in a response of the Hugging Face Hub to the form that [content.RepositoryChecksum] reads. It
// returns "" if the ETag is known not to be a hash of the content.
func HubTag(h http.Header, etag string) string {
	digits := content.BareTag(etag)
	inGit := h.Get("X-Linked-Size") == "" && h.Get("X-Xet-Hash") == ""
	switch {
	case digits == h.Get("X-Xet-Hash"), !inGit && len(digits) != 2*sha256.Size: // the Xet hash, or the ID of a pointer file
		return ""
	case inGit && len(h.Get(place.CommitHeader)) == 2*sha256.Size:
		return content.GitTagPrefix + digits
	}
	return digits
}

func isChecksumFile(name string) bool {
	return slices.Contains([]string{".md5", ".sha1", ".sha256", ".sha512"}, path.Ext(name))
}

// digests maps algorithm names to digests.
type digests map[string][]byte

// addOfArtifact adds the digests with which artifact stores and registries describe a whole file of the given size,
// also in partial responses and in redirects.
func (d digests) addOfArtifact(h http.Header, size int64) {
	for _, algorithm := range []string{"Sha512", "Sha256", "Sha1", "Md5"} { // Artifactory, Maven Central, GitLab's packages
		d.addText(algorithm, h.Get("X-Checksum-"+algorithm))
	}
	if digits, ok := strings.CutPrefix(content.BareTag(h.Get("Etag")), "{SHA1{"); ok { // Nexus
		d.addText("sha1", strings.TrimSuffix(digits, "}}"))
	}
	// The size differs if GitLab wraps a repository's file in JSON, or sends an LFS object in place of its pointer.
	if described, ok := network.ParseNumber(h.Get("X-Gitlab-Size")); ok && described == size {
		d.addText("sha256", h.Get("X-Gitlab-Content-Sha256"))
	}
	// The digest of a manifest of schema 1 omits its signatures.
	if !strings.Contains(h.Get("Content-Type"), "docker.distribution.manifest.v1") {
		algorithm, digits, _ := strings.Cut(h.Get("Docker-Content-Digest"), ":")
		d.addText(algorithm, digits)
	}
}

// addOfResponse adds the digests from the standard headers and from those of object stores.
func (d digests) addOfResponse(h http.Header, r *backend.Response) {
	d.add("md5", cmp.Or(h.Get("X-Ms-Blob-Content-Md5"), h.Get("X-Ms-Content-Md5"))) // Azure's blobs and files
	d.addList(h["Repr-Digest"])
	if encodingOf(http.Header{"Content-Encoding": h["X-Goog-Stored-Content-Encoding"]}) == "" {
		// X-Goog-Hash is usable only if the object is stored without an encoding. Otherwise the
		// hash covers the compressed object, which was decoded in transit.
		d.addList(h["X-Goog-Hash"])
	}
	if r.Offset != 0 || r.Length != r.Size {
		return // the other digests may cover only this range
	}
	d.addOfMessage(h)
	if !strings.EqualFold(h.Get("X-Amz-Checksum-Type"), "COMPOSITE") {
		// A composite digest is rejected even without the type header, because its suffix -N is not
		// valid base64.
		for name := range h {
			if algorithm, found := strings.CutPrefix(name, network.ChecksumPrefix); found {
				d.add(algorithm, h.Get(name))
			}
		}
	}
}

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

// addText adds a digest in hex or Base64.
func (d digests) addText(algorithm, text string) {
	if text == "" {
		return
	}
	if sum, e := content.DecodeChecksum(algorithm, text); e == nil {
		d[sum.Algorithm], _ = hex.DecodeString(sum.Digits) // validated by DecodeChecksum
	}
}
