package web

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"testing"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

func TestChecksumsThatServersSend(t *testing.T) {
	sha := sha256.Sum256([]byte("x"))
	md := md5.Sum([]byte("x"))
	sha64 := base64.StdEncoding.EncodeToString(sha[:])
	md64 := base64.StdEncoding.EncodeToString(md[:])
	wantSHA := "sha256:" + hex.EncodeToString(sha[:])
	wantMD5 := "md5:" + hex.EncodeToString(md[:])
	whole := &backend.Response{Size: 9, Length: 9}
	part := &backend.Response{Size: 9, Length: 5}
	unknown := &backend.Response{Size: content.UnknownSize, Length: content.UnknownSize}
	for name, tc := range map[string]struct {
		header http.Header
		answer *backend.Response
		want   string
	}{
		"none":                     {http.Header{}, whole, ""},
		"Repr-Digest":              {http.Header{"Repr-Digest": {"md5=:" + md64 + ":, sha-256=:" + sha64 + ":"}}, part, wantSHA},
		"Content-Digest":           {http.Header{"Content-Digest": {"sha-256=:" + sha64 + ":"}}, whole, wantSHA},
		"Content-Digest of a part": {http.Header{"Content-Digest": {"sha-256=:" + sha64 + ":"}}, part, ""},
		"Digest":                   {http.Header{"Digest": {"unixsum=30637,SHA-256=" + sha64}}, whole, wantSHA},
		"Digest in two fields":     {http.Header{"Digest": {"adler32=03da0195", "MD5=" + md64}}, whole, wantMD5},
		"unknown algorithm":        {http.Header{"Repr-Digest": {"id-sha-256=:" + sha64 + ":"}}, whole, ""},
		"too short":                {http.Header{"Repr-Digest": {"sha-256=:" + md64 + ":"}}, whole, ""},
		"no base64":                {http.Header{"Repr-Digest": {"sha-256=?, =, ,"}, "Content-Md5": {"0123"}}, whole, ""},
		"Content-MD5":              {http.Header{"Content-Md5": {md64}}, whole, wantMD5},
		"Content-MD5 of a part":    {http.Header{"Content-Md5": {md64}}, part, ""},
		"Content-MD5, no length":   {http.Header{"Content-Md5": {md64}}, unknown, wantMD5},
		"encoded":                  {http.Header{"Content-Md5": {md64}, "Content-Encoding": {"gzip"}}, whole, ""},
		"Amazon, full object":      {http.Header{"X-Amz-Checksum-Crc64nvme": {"AAAAAAAAAAE="}, "X-Amz-Checksum-Sha256": {sha64}}, whole, "crc64nvme:0000000000000001"},
		"Amazon, composite":        {http.Header{"X-Amz-Checksum-Sha256": {sha64 + "-3"}}, whole, ""},
		"Amazon, composite type":   {http.Header{"X-Amz-Checksum-Sha256": {sha64}, "X-Amz-Checksum-Type": {"COMPOSITE"}}, whole, ""},
		"Amazon, of a part":        {http.Header{"X-Amz-Checksum-Sha256": {sha64}}, part, ""},
		"Google":                   {http.Header{"X-Goog-Hash": {"crc32c=AAAAAQ==", "md5=" + md64}}, part, "crc32c:00000001"},
		"Google, decoded":          {http.Header{"X-Goog-Hash": {"md5=" + md64}, "X-Goog-Stored-Content-Encoding": {"gzip"}}, whole, ""},
		"Google, stored identity":  {http.Header{"X-Goog-Hash": {"md5=" + md64}, "X-Goog-Stored-Content-Encoding": {"identity"}}, whole, wantMD5},
	} {
		if got := checksumOf(tc.header, tc.answer); got.String() != tc.want {
			t.Errorf("%s: %v, want %q", name, got, tc.want)
		}
	}
}
