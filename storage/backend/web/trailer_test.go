package web

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"io"
	"net/http"
	"testing"

	"godwit/transfer/errcode"
)

func TestDigestsInTrailers(t *testing.T) {
	const text = "hello"
	encode := base64.StdEncoding.EncodeToString
	sum256 := sha256.Sum256([]byte(text))
	sum512 := sha512.Sum512([]byte(text))
	sumMD5 := md5.Sum([]byte(text))
	fields := map[string]string{
		"Repr-Digest":    "sha-256=:" + encode(sum256[:]) + ":",
		"Content-Digest": "unknown=:AAAA:, sha-512=:" + encode(sum512[:]) + ":",
		"Digest":         "MD5=" + encode(sumMD5[:]),
		"Content-MD5":    encode(sumMD5[:]),
	}
	server, _ := counted(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		w.Header().Set("Trailer", "Expires, "+query.Get("field"))
		if r.URL.Path == "/sized" {
			w.Header().Set("Content-Range", "bytes 0-4/5")
			w.WriteHeader(http.StatusPartialContent)
		}
		_, _ = io.WriteString(w, query.Get("text"))
		w.Header().Set(query.Get("field"), fields[query.Get("field")])
	}))
	c := newClient(t, nil)
	for field := range fields {
		for _, path := range []string{"/sized", "/unsized"} {
			url := server.URL + path + "?field=" + field + "&text="
			if _, got, err := fetch(t, c, first(url+text)); err != nil || string(got) != text {
				t.Errorf("%s in %s: %q, %v", field, path, got, err)
			}
			damaged := first(url + "jello")
			_, got, err := fetch(t, c, damaged)
			if code(err) != errcode.Mismatch || (path == "/sized" && len(got) == len(text)) {
				t.Errorf("%s in %s, damaged: %q, %v", field, path, got, err)
			}
			damaged.HasChecksum = true
			if _, _, err := fetch(t, c, damaged); err != nil {
				t.Errorf("%s in %s, with the user's checksum: %v", field, path, err)
			}
		}
	}
}
