package api

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"hash"
	"net/http"
	"strings"

	"godwit/transfer/errcode"
)

// digestAlgorithms are the algorithms of Content-Digest (RFC 9530) that are verified.
var digestAlgorithms = map[string]func() hash.Hash{"md5": md5.New, "sha-256": sha256.New, "sha-512": sha512.New}

// sentDigest holds the digest that a request declares for its body, and the running hash of the bytes received.
type sentDigest struct {
	hash.Hash
	header string
	want   []byte
}

// sentDigests returns the digests in the Content-MD5 and Content-Digest headers, by algorithm. It rejects a header that
// cannot be verified, because the sender relies on the check.
func sentDigests(h http.Header) (map[string]sentDigest, *errcode.Error) {
	digests := map[string]sentDigest{}
	add := func(header, algorithm, encoded string) *errcode.Error {
		d := sentDigest{Hash: digestAlgorithms[algorithm](), header: header}
		var err error
		d.want, err = base64.StdEncoding.DecodeString(encoded)
		if err != nil || len(d.want) != d.Size() {
			return errcode.Invalid(errcode.Checksum, header, "invalid %s digest: expected %d bytes in Base64", algorithm, d.Size())
		}
		if earlier, found := digests[algorithm]; found && !bytes.Equal(earlier.want, d.want) {
			return errcode.Invalid(errcode.Checksum, header, "request contains conflicting %s digests", algorithm)
		}
		digests[algorithm] = d
		return nil
	}
	list := strings.Join(h.Values("Content-Digest"), ",")
	for member := range strings.SplitSeq(list, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(member), "=")
		value, _, _ = strings.Cut(value, ";")
		if algorithm := strings.ToLower(name); digestAlgorithms[algorithm] != nil {
			if e := add("Content-Digest", algorithm, strings.Trim(value, ":")); e != nil {
				return nil, e
			}
		}
	}
	if list != "" && len(digests) == 0 {
		return nil, errcode.Invalid(errcode.Checksum, "Content-Digest", "invalid digest: expected sha-256=:BASE64: or sha-512=:BASE64:")
	}
	for _, value := range h.Values("Content-Md5") {
		if e := add("Content-MD5", "md5", value); e != nil {
			return nil, e
		}
	}
	return digests, nil
}

// verify returns an error if the body does not match the digest. Call it after the whole body was read.
func (d sentDigest) verify() error {
	if bytes.Equal(d.Sum(nil), d.want) {
		return nil
	}
	return errcode.Invalid(errcode.Mismatch, d.header, "digest mismatch, request body was discarded; send the content again")
}
