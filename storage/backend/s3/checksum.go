package s3

import (
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"strings"

	"godwit/transfer/content"
)

// Checksum headers (S3 API reference, "Checking object integrity").
const (
	checksumPrefix  = "X-Amz-Checksum-"
	headerCRC       = "X-Amz-Checksum-Crc64nvme"
	headerAlgorithm = "X-Amz-Checksum-Algorithm"
	headerType      = "X-Amz-Checksum-Type"
	headerMode      = "X-Amz-Checksum-Mode"
	algorithmCRC    = "CRC64NVME"
	typeFullObject  = "FULL_OBJECT"
)

// encodeCRC writes a CRC as S3 does: base64 of its big-endian bytes.
func encodeCRC(crc uint64) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, crc))
}

// decodeCRC is the inverse of encodeCRC; false when s is anything else.
func decodeCRC(s string) (uint64, bool) {
	raw, err := base64.StdEncoding.DecodeString(s)
	if err != nil || len(raw) != 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(raw), true
}

// contradicts reports whether the response to content has another CRC than was sent.
func (s *Backend) contradicts(echoed string, sent uint64) bool {
	got, ok := decodeCRC(echoed)
	if ok {
		s.echoesChecksums.Store(true)
	}
	return ok && got != sent
}

// verifiesChecksums reports whether the server is known to check the CRC that is sent with all content.
func (s *Backend) verifiesChecksums() bool { return s.echoesChecksums.Load() && !s.noChecksums.Load() }

// crcHeader returns the headers with the CRC of a part.
func crcHeader(crc uint64) http.Header {
	return http.Header{headerCRC: {encodeCRC(crc)}, headerAlgorithm: {algorithmCRC}}
}

// storedChecksums returns the digests of the whole object in the response to a HEAD or GET, by
// algorithm.
//
// The checksum of an object that was uploaded in parts is usually composite: it covers the checksums
// of the parts. Not all servers mark that, so such a checksum counts only if the server says that it
// covers the object. CRC-64/NVME has no composite form.
func storedChecksums(header http.Header) map[string][]byte {
	kind := header.Get(headerType)
	whole := strings.EqualFold(kind, typeFullObject)
	if (kind != "" && !whole) || isPartial(header) {
		return nil
	}
	multipart := strings.Contains(header.Get("Etag"), "-")
	sums := map[string][]byte{}
	for _, algorithm := range []string{content.CRC64, "crc32c", "crc32", "sha256", "sha1"} {
		hasCompositeOnly := strings.HasPrefix(algorithm, "sha")
		if multipart && algorithm != content.CRC64 && (hasCompositeOnly || !whole) {
			continue
		}
		// The suffix "-3" of a composite checksum is not base64.
		if sum, err := base64.StdEncoding.DecodeString(header.Get(checksumPrefix + algorithm)); err == nil {
			sums[algorithm] = sum
		}
	}
	return sums
}

// isPartial reports whether a response has less than the whole object. Its checksums may then be those
// of a part.
func isPartial(header http.Header) bool {
	span := header.Get("Content-Range")
	return span != "" && !strings.HasSuffix(span, "/"+header.Get("Content-Length"))
}
