package web

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"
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
		if got := hopTo("GET", "/a.jar").checksum(tc.header, tc.answer); got.String() != tc.want {
			t.Errorf("%s: %v, want %q", name, got, tc.want)
		}
	}
}

func hopTo(method, path string, redirects ...http.Header) *hop {
	h := &hop{method: method, requested: &url.URL{Path: path}}
	for _, header := range redirects {
		h.earlier = append(h.earlier, redirect{header: header})
	}
	return h
}

func TestChecksumsOfArtifactStores(t *testing.T) {
	hex256 := strings.Repeat("ab", 32)
	hex1 := strings.Repeat("cd", 20)
	commit256 := strings.Repeat("0", 64)
	header := func(pairs ...string) http.Header {
		h := http.Header{}
		for i := 0; i < len(pairs); i += 2 {
			h.Set(pairs[i], pairs[i+1])
		}
		return h
	}
	get := hopTo("GET", "/a.jar")
	after := func(pairs ...string) *hop { return hopTo("GET", "/a.jar", header(pairs...)) }
	artifactory := header("X-Checksum-Sha256", hex256, "X-Checksum-Sha1", hex1)
	for name, tc := range map[string]struct {
		hop    *hop
		header http.Header
		want   string
	}{
		"Artifactory":        {get, artifactory, "sha256:" + hex256},
		"Maven Central":      {get, header("X-Checksum-Sha1", strings.ToUpper(hex1)), "sha1:" + hex1},
		"Nexus":              {get, header("ETag", `"{SHA1{`+hex1+`}}"`), "sha1:" + hex1},
		"GitLab, raw file":   {get, header("X-Gitlab-Content-Sha256", hex256, "X-Gitlab-Size", "9"), "sha256:" + hex256},
		"GitLab, redirected": {after("X-Checksum-SHA256", hex256), nil, "sha256:" + hex256},
		"registry":           {get, header("Docker-Content-Digest", "sha256:"+hex256), "sha256:" + hex256},
		"Azure":              {get, header("X-Ms-Blob-Content-Md5", "AAAAAAAAAAAAAAAAAAAAAA=="), "md5:" + strings.Repeat("0", 32)},
		"hub, large file":    {after("X-Linked-Etag", hex256, "X-Linked-Size", "9", "X-Repo-Commit", commit256), nil, "sha256:" + hex256},
		"hub, small file":    {after("X-Linked-Etag", hex1, "X-Repo-Commit", hex1), nil, "git-blob/9:" + hex1},
		"hub, SHA-256 blob":  {after("X-Linked-Etag", hex256, "X-Repo-Commit", commit256), nil, "git-blob-sha256/9:" + hex256},

		"upload":               {hopTo("PUT", "/a.jar"), artifactory, ""},
		"checksum file":        {hopTo("GET", "/a.jar.sha1"), artifactory, ""},
		"encoded":              {get, header("X-Checksum-Sha1", hex1, "Content-Encoding", "gzip"), ""},
		"encoded target":       {after("X-Checksum-Sha1", hex1), header("Content-Encoding", "gzip"), ""},
		"malformed":            {get, header("X-Checksum-Sha256", hex1, "Docker-Content-Digest", "tarsum.v1+sha256:"+hex256), ""},
		"ordinary ETag":        {get, header("ETag", `"`+hex1+`"`), ""},
		"GitLab, JSON":         {get, header("X-Gitlab-Content-Sha256", hex256, "X-Gitlab-Size", "3"), ""},
		"body of the redirect": {after("Content-Md5", "AAAAAAAAAAAAAAAAAAAAAA==", "ETag", hex256), nil, ""},
		"hub, Xet hash":        {after("X-Linked-Etag", hex256, "X-Xet-Hash", hex256), nil, ""},
		"hub, pointer":         {after("X-Linked-Etag", hex1, "X-Linked-Size", "9"), nil, ""},
		"signed manifest": {get, header("Docker-Content-Digest", "sha256:"+hex256,
			"Content-Type", "application/vnd.docker.distribution.manifest.v1+prettyjws"), ""},
	} {
		for _, length := range []int64{9, 5} {
			if got := tc.hop.checksum(tc.header, &backend.Response{Size: 9, Length: length}); got.String() != tc.want {
				t.Errorf("%s, %d bytes: %v, want %q", name, length, got, tc.want)
			}
		}
	}
}
