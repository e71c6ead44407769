package s3

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"

	"godwit/storage"
	"godwit/storage/backend/objstore"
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

// encodeCRC encodes a CRC in the S3 format: base64 of its big-endian bytes.
func encodeCRC(crc uint64) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, crc))
}

// decodeCRC is the inverse of encodeCRC. It reports false if s is malformed.
func decodeCRC(s string) (uint64, bool) {
	raw, err := base64.StdEncoding.DecodeString(s)
	if err != nil || len(raw) != 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(raw), true
}

// encodeMD5 returns the value of Content-MD5 for data.
func encodeMD5(data []byte) string {
	sum := md5.Sum(data)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// sendContent uploads data by calling send with the Content-MD5 to use, or "" for none. hasCRC indicates whether the
// request includes a CRC-64/NVME.
//
// Some servers, such as Ceph 16, accept the CRC without verifying it. MD5 is slow, so it is sent only until echoesCRC
// shows that the server verifies the CRC.
func (s *Backend) sendContent(ctx context.Context, data []byte, hasCRC bool, echoesCRC *atomic.Bool, send func(md5Sum string) error) error {
	sendWith := func(md5Sum string) error {
		return objstore.RetryIf(ctx, isDamagedRequest, func() error { return send(md5Sum) })
	}
	if hasCRC && (echoesCRC.Load() || s.singleChecksum.Load()) {
		return sendWith("")
	}
	err := sendWith(encodeMD5(data))
	if response, ok := errors.AsType[*ResponseError](err); ok && hasCRC && response.tooManyChecksums {
		// Cloudflare R2 rejects requests that have both a CRC and an MD5. That shows it understands the CRC, so retry
		// without the MD5.
		if err = sendWith(""); err == nil {
			s.singleChecksum.Store(true)
		}
	}
	return err
}

// checkEcho compares the CRC in the server's response to an upload with the expected one, and returns ErrCorrupt if
// they differ. It sets echoesCRC to whether the response included a CRC at all.
func checkEcho(op, name, echoed string, want uint64, echoesCRC *atomic.Bool) error {
	got, ok := decodeCRC(echoed)
	echoesCRC.Store(ok)
	if ok && got != want {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrCorrupt, Err: errors.New("server checksum does not match the local checksum")}
	}
	return nil
}

// verifiesChecksums reports whether the server is known to check the CRC that is sent with all content.
func (s *Backend) verifiesChecksums() bool {
	echoesCRC := s.putEchoesCRC.Load() || s.partEchoesCRC.Load()
	return echoesCRC && !s.noChecksums.Load()
}

// storedChecksums returns the whole-object checksums in a HEAD or GET response, keyed by algorithm.
//
// A multipart object usually has a composite checksum, computed over the checksums of its parts. Not all servers mark
// these, so a multipart object's checksum is used only if the server says it covers the full object. CRC-64/NVME is
// never composite.
func storedChecksums(header http.Header) map[string][]byte {
	kind := header.Get(headerType)
	whole := strings.EqualFold(kind, typeFullObject)
	composite := kind != "" && !whole
	if composite || isPartial(header) {
		return nil
	}
	multipart := strings.Contains(header.Get("Etag"), "-")
	sums := map[string][]byte{}
	for _, algorithm := range []string{content.CRC64, "crc32c", "crc32", "sha256", "sha1"} {
		hasCompositeOnly := strings.HasPrefix(algorithm, "sha")
		if multipart && algorithm != content.CRC64 && (hasCompositeOnly || !whole) {
			continue
		}
		// Composite checksums are skipped here, because their part count suffix, such as "-3", is not valid base64.
		if sum, err := base64.StdEncoding.DecodeString(header.Get(checksumPrefix + algorithm)); err == nil {
			sums[algorithm] = sum
		}
	}
	return sums
}

// isPartial reports whether a response contains only part of the object, in which case its checksums may be those of a
// single part.
func isPartial(header http.Header) bool {
	span := header.Get("Content-Range")
	return span != "" && !strings.HasSuffix(span, "/"+header.Get("Content-Length"))
}
