package systemtest

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"testing"

	"github.com/minio/crc64nvme"
)

// Parts in an object store cannot be read back, so their digests are computed before they are
// uploaded.
func TestDigestsOfServersForAnObjectStore(t *testing.T) {
	t.Parallel()
	fetchFromOddServers(t, newWorld(t, "s3", 0), oddDigests())
}

// oddDigests returns servers that send digests, most of which are not digests of the content.
func oddDigests() []oddServer {
	const differs = "mismatch: server reported"
	wrong := md5.Sum([]byte("something else"))
	right := md5.Sum(oddContent)
	wrongMD5 := base64.StdEncoding.EncodeToString(wrong[:])
	rightMD5 := base64.StdEncoding.EncodeToString(right[:])
	crc := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, crc64nvme.Checksum(oddContent)))
	// ranged serves byte ranges. once sends the whole content in one response. endless omits the
	// content length.
	ranged := func(name, value string) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, r *http.Request) {
			w.Header().Set(name, value)
			good(w, r)
		}
	}
	once := func(name, value string) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(name, value)
			part(w, http.StatusOK, "", oddContent)
		}
	}
	endless := func(name, value string) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(name, value)
			_ = http.NewResponseController(w).Flush()
			_, _ = bytes.NewReader(oddContent).WriteTo(w)
		}
	}
	return []oddServer{
		{name: "the right CRC-64", handle: ranged("x-amz-checksum-crc64nvme", crc)},
		{name: "another CRC-64", says: differs, handle: ranged("x-amz-checksum-crc64nvme", "AAAAAAAAAAE=")},
		{name: "another CRC-64, and the right checksum", checksum: true, handle: ranged("x-amz-checksum-crc64nvme", "AAAAAAAAAAE=")},
		{name: "the right Content-MD5", handle: once("Content-MD5", rightMD5)},
		{name: "another Content-MD5", says: differs, handle: once("Content-MD5", wrongMD5)},
		{name: "another Content-MD5, no length", says: differs, handle: endless("Content-MD5", wrongMD5)},
		{name: "another Content-MD5, and the right checksum", checksum: true, handle: once("Content-MD5", wrongMD5)},
		{name: "the right Repr-Digest", handle: ranged("Repr-Digest", "md5=:"+rightMD5+":")},
		{name: "another Repr-Digest", says: differs, handle: ranged("Repr-Digest", "md5=:"+wrongMD5+":")},
		{name: "a Digest that is none", handle: once("Digest", "MD5=?,SHA-256=AAAA")},
	}
}
